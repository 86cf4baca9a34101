// The node's folder of stored proofs (engine/work-file.ts lists its files). It tells the core which proofs are there,
// and deletes those that retention.ts has no room for. That does not affect the results.
import { createReadStream, existsSync, readdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { attempt } from "../../../common/attempt.ts";
import { sum } from "../../../common/sum.ts";
import { recordDiscard } from "../../../engine/discards.ts";
import { type Engine, EngineError } from "../../../engine/engine.ts";
import { hashFile } from "../../../engine/proof-header.ts";
import { bytesTestsWillWrite, residueFolders } from "../../../engine/proof-space.ts";
import { hashesAmong, type Marker } from "../../../engine/work-file.ts";
import { followReported } from "../../../gimps/reported.ts";
import { writeAtomically } from "../../../platform/atomic-file.ts";
import { isSystemError } from "../../../platform/file-error.ts";
import { freeDiskBytes } from "../../../platform/resources.ts";
import { ensureFolder } from "../../../platform/retrying-files.ts";
import type { Input } from "../../../search/core/events.ts";
import type { ExponentStatus } from "../../../search/shared/reports/exponent-status.ts";
import type { Emit } from "../../logging/events.ts";
import { type ListedProof, listProofs, primeProofPath, type ProofContext, removeProof } from "./list-proofs.ts";
import { Receipts } from "./receipts.ts";
import {
	type DiskFacts,
	type DownloadAction,
	type DownloadFacts,
	firstExpendable,
	isNeeded,
	isPromised,
	planRetention,
	type RetentionPlan,
} from "./retention.ts";
import { WaitingTests } from "./waiting-tests.ts";

interface ProofFilesOptions {
	readonly emit?: Emit;
	readonly statusOf?: (exponent: number) => Pick<ExponentStatus, "state"> | null;
	/** The key of the other member that has offered the proof with this hash. */
	readonly authorOf?: (hash: string) => string | undefined;
	/** Whether the key's journal has forked, usually after a restore. Its member may have lost its proofs too. */
	readonly isForked?: (key: string) => boolean;
	/** Whether a member of the club has announced the upload of a proof for the exponent. */
	readonly isUploaded?: (exponent: number) => boolean;
	/** GIMPS needs the proofs of the exponents above this one. Default: all. */
	readonly neededAbove?: number;
	/** Null outside a club. */
	readonly club?: { readonly keyOf: (peer: number) => string | undefined } | null;
	/** The folder for proof files. It must be directly inside the search engine's data folder. */
	readonly folder: string;
	/** The number of concurrent tests, which share the disk space for proofs. Default: 1. */
	readonly workers?: number;
	/**
	 * The disk limit for all stored proofs together, which only this node's own needed proofs may exceed. The same limit
	 * applies separately to each running test's intermediate data.
	 */
	readonly maxBytes: number;
	/** Measures the free space of the disk. A simulation replaces it. */
	readonly freeBytes?: typeof freeDiskBytes;
	/** The Unix time in milliseconds. A simulation replaces it. */
	readonly now?: () => number;
	readonly engine: Pick<Engine, "verifyProof">;
	readonly feed: (input: Input) => void;
	readonly onFailure: (error: Error) => void;
}

export class ProofStore {
	/** Whether this node is a club's relay, and has no room to collect another proof. */
	isFull = false;
	/** Whether the disk has no room for another proof like the needed ones on it. */
	isDiskFull = false;
	readonly options: Required<ProofFilesOptions>;
	/** The hashes of the proofs that are still being downloaded or verified (the .part files). */
	readonly partial: Set<string>;
	/** Maps the hash of each proof under verification to whether it has been dropped in the meantime. */
	readonly underCheck = new Map<string, boolean>();
	/** The hashes of the proofs of primes that this run has verified. */
	readonly ofPrimes = new Set<string>();
	/** The hashes of the files that cannot be read. They are not listed, but they stay, because the error may pass. */
	readonly unreadable = new Set<string>();
	readonly receipts: Receipts;
	/** The keys of the club members whose copies count; null if all do. */
	#keepers: ReadonlySet<string> | null = null;
	#missing: ReadonlySet<string> = new Set();
	#listed: readonly ListedProof[] = [];
	#uploaded: ReadonlySet<number> = new Set();
	readonly #readUploaded: () => ReadonlySet<number>;
	#isListingQueued = false;
	#isPruningQueued = false;
	readonly waitingTests = new WaitingTests({
		deleteExpendable: () => this.deleteExpendable(),
		onBlocked: (exponent) => this.options.emit("test-waits-for-disk", { exponent, hint: this.fullDiskHint }),
		onChange: () => void this.list(),
	});
	/** The hash of the proof that a running export is about to copy. */
	#heldForExport: string | undefined;
	/** The most disk space that a test of this run has planned to use. */
	protected bytesPerTest: number | undefined;
	/** The tail of the queue that serializes the operations that add, list or delete proofs. */
	#queue: Promise<void> = Promise.resolve();

	constructor(options: ProofFilesOptions) {
		const defaults = { workers: 1, statusOf: () => null, club: null, emit: () => {} };
		this.options = {
			...defaults,
			authorOf: () => undefined,
			isForked: () => false,
			isUploaded: () => false,
			neededAbove: 0,
			freeBytes: freeDiskBytes,
			now: Date.now,
			...options,
		};

		const { folder } = options;
		ensureFolder(folder);
		this.#readUploaded = followReported(dirname(folder), ({ released }) => released);
		this.receipts = new Receipts(folder, options.club?.keyOf);
		this.partial = new Set(hashesAmong(readdirSync(folder), "download"));
	}

	/** The paths of the stored proofs of this exponent. */
	filesOf(exponent: number): string[] {
		return this.#listed.filter((each) => each.exponent === exponent).map(({ hash }) => this.pathOf(hash, "proof"));
	}

	storedExponents(): Set<number> {
		return new Set(this.#listed.map(({ exponent }) => exponent));
	}

	/** Whether GIMPS needs the proof of this node's test of the exponent. */
	protected isNeeded(exponent: number): boolean {
		return exponent > this.options.neededAbove;
	}

	/** Deletes the least valuable proof of the cache. Resolves to false if there is none. */
	async deleteExpendable(): Promise<boolean> {
		if (firstExpendable(this.#listed) === undefined) return false;

		await this.enqueue(async () => void (await this.makeRoom()));
		return true;
	}

	/** Like deleteExpendable(), for an operation in the queue. */
	async makeRoom(): Promise<boolean> {
		await this.#read();
		const expendable = firstExpendable(this.#listed);
		await this.#remove(expendable === undefined ? [] : [expendable]);
		return expendable !== undefined;
	}

	/** The stored proofs when the folder was last read. */
	get listed(): readonly ListedProof[] {
		return this.#listed;
	}

	/** What the owner can do if there is no room for a proof. */
	get fullDiskHint(): string {
		const { club, workers } = this.options;
		if (!this.#listed.some(isNeeded)) return "free some disk space";

		const command = `gimps-node results --export FOLDER${club === null ? "" : " --all"} --primenet --user NAME`;
		return `upload the stored proofs with ${command}, or add disk space${workers === 0 ? " and raise --proof-disk" : ""}`;
	}

	/** Lists the stored proofs, and updates the core's view of them. If the folder is unreadable, the last list stands. */
	async list(): Promise<readonly ListedProof[]> {
		if (!this.#isListingQueued) {
			this.#isListingQueued = true;
			void this.enqueue(async () => {
				this.#isListingQueued = false;
				await this.#read();
				await this.#publish();
			});
		}
		await this.flush();
		return this.#listed;
	}

	/** Resolves when the file operations that have been queued so far are done. */
	flush(): Promise<void> {
		return this.#queue;
	}

	/** Sets the members of the club whose copies of proofs count, and those who are `missing`, whose copies are made again. */
	setKeepers(keys: ReadonlySet<string>, missing: ReadonlySet<string> = new Set()): void {
		const hasChanged = missing.symmetricDifference(this.#missing).size > 0;
		this.#keepers = keys;
		this.#missing = missing;
		if (hasChanged && this.#listed.some(isNeeded)) void this.list();
	}

	/** Records that a peer has stored a proof. */
	markDelivered(hash: string, peer: number): void {
		const wasLost = this.#wasCopyLost(hash);
		this.receipts.add({ hash, peer });
		if (wasLost) void this.list();
	}

	/** Records that a peer does not have a proof. */
	withdrawReceipt(hash: string, peer: number): void {
		this.receipts.add({ hash, peer, withdrawal: { author: this.options.authorOf(hash) } });
		if (this.#wasCopyLost(hash)) void this.list();
	}

	#wasCopyLost(hash: string): boolean {
		const { authorOf, isForked } = this.options;
		const holders = this.receipts.holdersOf(hash, authorOf(hash));
		return this.receipts.wasLost(hash) || holders.some((key) => isForked(key) || this.#missing.has(key));
	}

	/**
	 * Deletes the proofs for which the retention policy has no room, and updates the core's view of the rest. Calls are
	 * queued, because concurrent runs would delete each other's files.
	 */
	prune(): Promise<void> {
		if (this.#isPruningQueued) return this.flush();

		this.#isPruningQueued = true;
		return this.enqueue(async () => {
			this.#isPruningQueued = false;
			await this.#read();
			await this.#remove((await this.#planRetention()).deletions);
		});
	}

	/**
	 * Keeps the proof that an export will copy next, even if it has to be downloaded and has no room. Without a hash, the
	 * export has ended, and may have uploaded proofs.
	 */
	holdForExport(hash?: string): Promise<void> {
		this.#heldForExport = hash;

		// A listing for each stored proof would make an export's time quadratic.
		return hash === undefined || this.#listed.some(({ isBorrowed }) => isBorrowed) ? this.prune() : this.flush();
	}

	/** Stops counting a proof as stored, even if the folder cannot be read. */
	forget(hash: string): Promise<void> {
		return this.enqueue(() => {
			this.#listed = this.#listed.filter((proof) => proof.hash !== hash);
			return this.#read().finally(() => this.#publish());
		});
	}

	/** What the retention policy says about a complete download. Call this from an operation in the queue. */
	async planDownload(hash: string, kind: DownloadFacts["kind"]): Promise<DownloadAction | undefined> {
		await this.#read();
		const { size } = statSync(this.pathOf(hash, "part"));
		const isReplacement = existsSync(this.pathOf(hash, "proof"));
		const purposes = { isOfPrime: this.ofPrimes.has(hash), isForExport: hash === this.#heldForExport };
		return (await this.#planRetention({ size, kind, isReplacement, ...purposes })).download;
	}

	async #remove(proofs: readonly ListedProof[]): Promise<void> {
		// An export may have asked for a proof since it was listed.
		const removed = proofs.filter(({ hash }) => hash !== this.#heldForExport);
		for (const { path } of removed) await removeProof(path);

		this.#listed = this.#listed.filter((proof) => !removed.includes(proof));
		await this.#publish();
	}

	/** Applies the retention policy to the latest list of proofs. */
	async #planRetention(download?: DownloadFacts): Promise<RetentionPlan<ListedProof>> {
		const { club, folder, maxBytes, workers } = this.options;
		const sizeOf = (hash: string): number => attempt(() => statSync(this.pathOf(hash, "part")).size, 0);
		const freeBytes = (await this.options.freeBytes(folder)) + sum([...this.partial].map(sizeOf));
		const disk = { maxBytes, workers, freeBytes, isInClub: club !== null, ...(await this.#spaceForTests()) };
		return planRetention(this.#listed, disk, download);
	}

	async #spaceForTests(): Promise<Pick<DiskFacts, "reservedBytes" | "testBytes">> {
		const { folder, maxBytes, workers } = this.options;
		const toWrite = (perTest: number): Promise<number> => bytesTestsWillWrite(dirname(folder), workers * perTest);
		const testBytes = await toWrite(this.bytesPerTest ?? 0);
		if (!this.waitingTests.isEmpty) return { testBytes, reservedBytes: Number.POSITIVE_INFINITY };

		// A node that has been paused since its start has planned no test, so it assumes the most that one may use.
		const isUnplanned = this.bytesPerTest === undefined && (await residueFolders(dirname(folder))).length > 0;
		return { testBytes, reservedBytes: isUnplanned ? await toWrite(maxBytes) : testBytes };
	}

	async #read(): Promise<void> {
		const { authorOf, club, folder, isForked, isUploaded, statusOf } = this.options;
		const isKeeper = (key: string): boolean => !isForked(key) && (this.#keepers?.has(key) ?? true);
		const contextOf = (exponent: number, hash: string): ProofContext => {
			const state = exponent > 0 ? statusOf(exponent)?.state : undefined;
			return {
				isChecked: state === "double-checked",
				isFactored: state === "factored",
				isUploaded: this.#uploaded.has(exponent) || isUploaded(exponent),
				isOpenAtGimps: this.isNeeded(exponent),
				isInUse: this.underCheck.has(hash) || this.ofPrimes.has(hash) || hash === this.#heldForExport,
				holders: this.receipts.holdersOf(hash, authorOf(hash)).filter(isKeeper),
				isInClub: club !== null,
			};
		};

		this.receipts.resolveKeys();
		this.#uploaded = this.#readUploaded();
		// If the node's folder is gone too, its disk may only be away.
		if (!existsSync(folder) && existsSync(dirname(folder))) ensureFolder(folder);
		this.#listed = (await listProofs(folder, contextOf, this.#listed)).filter(({ hash }) => !this.unreadable.has(hash));
	}

	/** Tells the core what is stored. */
	async #publish(): Promise<void> {
		const { emit, feed, neededAbove } = this.options;
		const plan = await this.#planRetention();
		const needed = this.#listed.filter(isNeeded);
		const hashesOf = (proofs: readonly ListedProof[]): Set<string> => new Set(proofs.map(({ hash }) => hash));
		const onlyHere = needed.filter(({ holders }) => holders.every((key) => this.#missing.has(key)));
		const stored = {
			hashes: hashesOf(this.#listed),
			delivered: hashesOf(this.#listed.filter(({ isSent }) => isSent)),
			promised: new Map(this.#listed.filter(isPromised).map(({ hash, exponent }) => [hash, exponent])),
			neededAbove,
			needed: new Map(needed.map(({ hash, exponent }) => [hash, exponent])),
			uncopied: hashesOf(onlyHere.filter(({ hash }) => this.#wasCopyLost(hash))),
			borrowed: hashesOf(this.#listed.filter(({ isBorrowed }) => isBorrowed)),
			uploaded: this.#uploaded,
			room: plan.room,
		};
		feed({ type: "proofs-stored", stored });

		const proofs = needed.length;
		if (plan.isRelayFull && !this.isFull) emit("proof-disk-full", { proofs, hint: this.fullDiskHint });
		this.isFull = plan.isRelayFull;
		this.isDiskFull = plan.isDiskFull;
	}

	/** Makes the permanent copy of a prime's proof. */
	async keepForever(file: string, exponent: number): Promise<void> {
		const copy = primeProofPath(this.options.folder, exponent);
		if (existsSync(copy) && (await hashFile(copy)) === (await hashFile(file))) return;

		recordDiscard(copy);
		await writeAtomically(copy, createReadStream(file));
	}

	fileOf(hash: string): string {
		return this.pathOf(hash, this.partial.has(hash) ? "part" : "proof");
	}

	pathOf(hash: string, extension: "part" | "proof" | Marker): string {
		return join(this.options.folder, `${hash}.${extension}`);
	}

	enqueue(action: () => Promise<void>): Promise<void> {
		this.#queue = this.#queue.then(action).catch((error: unknown) => this.report(error));
		return this.#queue;
	}

	/** Reports errors of the system and the engine, and rethrows bugs. */
	report(error: unknown): undefined {
		if (!(error instanceof EngineError || isSystemError(error))) throw error;
		this.options.onFailure(error);
	}
}
