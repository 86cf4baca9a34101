// Random lives of a club on real folders: work, backups, restores, restarts, members who join and leave, and mishaps to
// any file of a node or its backup. A copy counts only if its content is right:
// - Whatever a backup once held can be restored, unless the node has given it up, or the backup's own copy was hit.
// - A proof that had two good copies has two again a month after a mishap, and nobody silently leaves with the last.
// - Without a mishap, `backup` succeeds.
// - The advice in its messages works.
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, relative } from "node:path";
import { parseInvitation } from "../../../src/cli/club/invitation.ts";
import { attempt } from "../../../src/common/attempt.ts";
import { fingerprintOf } from "../../../src/gimps/text-file.ts";
import { recordsOf } from "../../../src/search/batch.ts";
import { DAY_MS } from "../../../src/search/limits.ts";
import { publicKeyIn } from "../../../src/storage/former-keys.ts";
import { isMarkedWith } from "../../../src/storage/private-network.ts";
import { DatabaseReader } from "../../../src/storage/reader.ts";
import { StorageError } from "../../../src/storage/types.ts";
import { type Outcome, runInProcess } from "../../helpers/run-backup.ts";
import { BackedUpMember, NETWORK_KEY } from "./backed-up-member.ts";
import { DiskClub } from "./club-member.ts";
import { commit, drawMishap, pathsBelow, type Picture, pictureOf } from "./mishaps.ts";
import { HOUR_MS } from "./volunteers.ts";

/** No Mersenne prime is in this range, and each proof is a single piece. */
const OPTIONS = { from: 24_000, to: 28_000, testMs: HOUR_MS, doubleCheck: 0 };
const STEPS = 10;
const MINUTE_MS = 60_000;

class Owner {
	readonly member: BackedUpMember;
	/** What its backup has held, as contentsOf() describes it. */
	held = new Set<string>();
	isBackupHit = false;
	readonly pictures: Picture[] = [];

	constructor(member: BackedUpMember) {
		this.member = member;
	}
}

export class Life {
	readonly club: DiskClub;
	readonly log: string[] = [];
	readonly #root = mkdtempSync(join(tmpdir(), "gimps-copies-"));
	readonly #owners: Owner[] = [];
	/** The hash of each batch that was signed, by key and number. */
	readonly #signed = new Map<string, string>();
	readonly #forkedKeys = new Set<string>();
	#hasHadMishap = false;

	constructor(seed: number) {
		this.club = new DiskClub(seed);
	}

	get #present(): Owner[] {
		return this.#owners.filter(({ member }) => !member.hasLeft);
	}

	async run(hasMishaps: boolean): Promise<void> {
		const { random } = this.club;
		for (const workers of [random.integer(0, 1), 1, 1]) this.#join(workers);
		await this.club.pass(1.2 * HOUR_MS);
		// One member has a backup from the start, and most steps are about that one.
		await this.#backUp(this.#owners[0]!);

		for (let step = 0; step < STEPS; step++) {
			const owner = random.happens(0.6) ? this.#present[0]! : random.pick(this.#present);
			const actions = {
				work: () => this.#work(owner),
				"back up": () => this.#backUp(owner),
				restore: () => this.#restoreAndStart(owner),
				restart: () => this.#restart(owner),
				"switch off": () => owner.member.crash(),
				join: () => this.#owners.length < 5 && this.#join(random.integer(0, 1)),
				leave: () => this.#leave(random.pick(this.#present.slice(1))),
				mishap: () => hasMishaps && this.#mishap(owner),
			};
			const name = random.pick([...Object.keys(actions), "work", "back up", "back up", "mishap", "mishap"]);
			this.log.push(`${name} ${owner.member.seat}`);
			await actions[name as keyof typeof actions]();
			await this.club.pass(MINUTE_MS);
		}

		for (const owner of this.#present) await this.#restoreFromNothing(owner);
		assert.deepEqual(
			this.club.violations.filter((line) => line.includes("silently")),
			[],
		);
	}

	close(): void {
		for (const { member } of this.#owners) {
			member.crash();
			member.close();
		}
		rmSync(this.#root, { recursive: true });
	}

	#join(workers: number): void {
		const home = join(this.#root, `${this.#owners.length}`);
		mkdirSync(home);
		const member = new BackedUpMember(this.club, { ...OPTIONS, workers }, home);
		member.seat = this.#owners.length;
		member.database.onWritten = ({ batches = [] }) => {
			for (const { batch, hash: batchHash } of batches) {
				const id = `${batch.key} ${batch.seq}`;
				if ((this.#signed.get(id) ?? batchHash) !== batchHash) this.#forkedKeys.add(batch.key);
				this.#signed.set(id, batchHash);
			}
		};
		this.#owners.push(new Owner(member));
		member.start();
	}

	async #work({ member, pictures }: Owner): Promise<void> {
		pictures.push(pictureOf(join(member.dataDir, "..")));
		await this.club.pass(this.club.random.between(0.3, 1.2) * HOUR_MS);
		for (const each of this.#present) each.member.save();
		if (!member.isOn || !this.club.random.happens(0.2)) return;

		member.export();
		member.upload(() => this.club.random.happens(0.5));
	}

	async #leave(owner: Owner | undefined): Promise<void> {
		if (owner === undefined || this.#present.length <= 2) return;

		await this.#restart(owner);
		await this.club.pass(MINUTE_MS);
		owner.member.leave();
		for (let waits = 0; waits < 20 && !owner.member.hasLeft; waits++) await this.club.pass(HOUR_MS / 4);
	}

	/** A damaged key or password stops a start. The owner then restores the backup, or else deletes the file. */
	async #restart({ member }: Owner): Promise<void> {
		member.crash();
		member.close();
		for (let attempts = 0; !member.isOn; attempts++) {
			try {
				member.start();
			} catch (error) {
				if (!(error instanceof StorageError) || attempts > 2) throw error;
				if (attempts === 0) await this.#command("restore", member);
				else rmSync(/\S+(identity\.pem|password\.txt)/.exec(error.message)![0]);
			}
		}
	}

	async #command(name: string, member: BackedUpMember): Promise<Outcome> {
		const outcome = await runInProcess(name, member.backup, member.dataDir);
		this.log.push(`  ${name}: ${outcome.stderr.split("\n")[0]!.replaceAll(this.#root, "")}`);
		return outcome;
	}

	async #backUp(owner: Owner): Promise<Outcome> {
		const { member } = owner;
		const outcome = await this.#command("backup", member);
		if (!this.#hasHadMishap) assert.equal(outcome.code, 0, outcome.stderr);
		const contents = this.#contentsOf(member.backup, member);
		this.#expectAll(owner.held, contents);
		owner.held = owner.held.union(contents);

		if (outcome.code === 0) {
			owner.isBackupHit = false;
			this.#expectAll(this.#contentsOf(member.folder, member), contents);
		} else if (this.club.random.happens(0.6)) {
			await this.#followAdvice(owner, outcome.stderr);
		}
		return outcome;
	}

	async #followAdvice(owner: Owner, advice: string, round = 0): Promise<void> {
		const { member } = owner;
		const named = (clause: RegExp): string[] => clause.exec(advice)?.[1]!.match(/\/[^\s,);]+/g) ?? [];
		const givenUp = this.club.random.happens(0.3) ? named(/on purpose, delete (.*)/) : [];
		for (const path of [...named(/of a proof: delete ([^;]*)/), ...givenUp]) rmSync(path, { recursive: true });
		owner.held = owner.held.intersection(this.#contentsOf(member.backup, member));

		const isElsewhere = advice.includes(": choose another folder") && !advice.includes("gimps-node restore");
		if (isElsewhere) rmSync(member.backup, { recursive: true });
		if (advice.includes("rename")) this.#setAside(member);
		// These two are about a node that has no backup yet, or no folder.
		if (/has no node|cannot use the key/.test(advice)) await this.#restart(owner);
		if (advice.includes("gimps-node restore") && givenUp.length === 0) await this.#restore(owner);

		const { code, stderr } = await this.#command("backup", member);
		// A message names only a few files, and a lost key comes before them.
		const isKeyLost = /lost its key|rename/.test(advice);
		const mayRepeat =
			round < 8 && (givenUp.length > 0 || owner.isBackupHit || !/^[^;]*node restore/.test(advice) || isKeyLost);
		if (code !== 0 && mayRepeat) return this.#followAdvice(owner, stderr, round + 1);

		assert.equal(code, 0, stderr);
		owner.isBackupHit = false;
		if (!member.isOn) await this.#restart(owner);
	}

	#setAside(member: BackedUpMember): void {
		member.crash();
		member.close();
		rmSync(`${member.dataDir}-old`, { recursive: true, force: true });
		renameSync(member.folder, `${member.dataDir}-old`);
	}

	async #restore(owner: Owner): Promise<void> {
		const { member } = owner;
		member.crash();
		member.close();
		const before = this.#contentsOf(member.folder, member);

		const outcome = await this.#command("restore", member);
		if (outcome.stderr.includes("rename it")) return;
		if (!owner.isBackupHit && owner.held.size > 0) assert.equal(outcome.code, 0, outcome.stderr);
		if (outcome.stderr.includes("not a complete backup")) return;

		this.#expectAll(owner.held.union(before), this.#contentsOf(member.folder, member));
	}

	async #restoreAndStart(owner: Owner): Promise<void> {
		await this.#restore(owner);
		await this.#restart(owner);
	}

	async #restoreFromNothing(owner: Owner): Promise<void> {
		owner.member.crash();
		owner.member.close();
		rmSync(owner.member.dataDir, { recursive: true, force: true });
		if (owner.held.size > 0) await this.#restore(owner);
	}

	async #mishap(owner: Owner): Promise<void> {
		const { member, pictures } = owner;
		const { random } = this.club;
		const isToBackup = existsSync(member.backup) && random.happens(0.25);
		const isWatched = !isToBackup && random.happens(0.5);
		if (isWatched) await this.#passMonth();
		const safe = this.#proofsWithTwoCopies();

		const mishap = drawMishap(isToBackup ? member.backup : member.dataDir, random);
		const isUnseen = !isToBackup && mishap.kind === "corrupt" && mishap.path.endsWith(".proof");
		if (isUnseen || random.happens(0.3)) {
			member.crash();
			member.close();
		}
		if (!existsSync(mishap.path)) return;

		this.log.push(`  ${mishap.kind} ${relative(this.#root, mishap.path)}${member.isOn ? " while it runs" : ""}`);
		this.#hasHadMishap = true;
		const before = fingerprintOf(mishap.path);
		commit(mishap, random.pick([new Map(), ...pictures, ...pictures]), random);
		if (isUnseen) member.hideChange({ before, after: fingerprintOf(mishap.path) });

		if (isToBackup) {
			owner.isBackupHit = true;
			owner.held = owner.held.intersection(this.#contentsOf(member.backup, member));
			return;
		}

		// A node exits when its database or its folder is gone.
		const isFatal = mishap.path.includes("ledger") || member.folder.startsWith(mishap.path);
		if (random.happens(0.3)) await this.#backUp(owner);
		if (isFatal || (!member.isOn && random.happens(0.8))) await this.#restart(owner);
		// No peer has brought anything back yet.
		if (isFatal && random.happens(0.7)) await this.#backUp(owner);
		// A member that starts afresh with a new key cannot be told from a newcomer, while its old self is offline.
		if (!isWatched || member.folder.startsWith(mishap.path)) return;

		await this.#passMonth();
		assert.deepEqual([...safe.difference(this.#proofsWithTwoCopies()).difference(this.club.uploaded)], []);
	}

	/** All members are online for a while, and it is a month later by their calendars. */
	async #passMonth(): Promise<void> {
		for (const owner of this.#present.filter(({ member }) => !member.isOn)) await this.#restart(owner);
		await this.club.pass(2 * MINUTE_MS);
		for (const { member } of this.#present) member.recheckAfter(30 * DAY_MS);
		await this.club.pass(10 * MINUTE_MS);
	}

	#proofsWithTwoCopies(): Set<number> {
		const stored = this.#present.flatMap(({ member }) => member.stored);
		return new Set(stored.filter((exponent, index) => stored.indexOf(exponent) !== index));
	}

	/** Apart from what is given up: uploaded proofs, and another member's journal once it has two histories. */
	#expectAll(wanted: ReadonlySet<string>, found: ReadonlySet<string>): void {
		const lacking = [...wanted.difference(found)].filter((item) => {
			const [kind, first = "", second] = item.split(" ");
			if (kind === "proof") return !this.club.uploaded.has(Number(second));
			if (kind === "save") return !this.club.made.some(({ proof }) => `${proof.exponent}` === first);
			return kind !== "result" || !this.#forkedKeys.has(first);
		});
		assert.deepEqual(lacking, []);
	}

	/** Names each intact key, proof and result in the folder, each test that has a save, and its membership. */
	#contentsOf(folder: string, { backup, dataDir, keys }: BackedUpMember): Set<string> {
		const files = pathsBelow(folder).flatMap((path) => {
			const name = basename(path);
			if (name.startsWith("identity.pem")) return keys.has(publicKeyIn(path)!) ? `key ${publicKeyIn(path)!}` : [];
			if (name.endsWith(".save")) return `save ${Number.parseInt(name.slice(1))}`;
			if (!name.endsWith(".proof")) return [];

			const bytes = readFileSync(path);
			const isIntact = name === `${hash("sha256", bytes, "base64url")}.proof`;
			return isIntact ? `proof ${name} ${/NUMBER=M(\d+)/.exec(bytes.toString("latin1"))![1]!}` : [];
		});

		const readResults = (): string[] => {
			using reader = new DatabaseReader(folder);
			// Another member's batches are of use only up to the first gap in their hash chain.
			const counts = new Map<string, number>();
			const usable = [...reader.batches()].filter(({ key, seq }) => {
				counts.set(key, (counts.get(key) ?? 0) + 1);
				return keys.has(key) || seq === counts.get(key);
			});
			return usable.flatMap((batch) =>
				recordsOf(batch)
					.filter((record) => !keys.has(batch.key) || !("isByProof" in record))
					.map(({ exponent }) => `result ${keys.has(batch.key) ? "own" : batch.key} ${exponent}`),
			);
		};
		const clubFolder = folder === backup ? backup : dataDir;
		// These three files are of use only together.
		const isInClub = (): boolean =>
			isMarkedWith(folder, NETWORK_KEY) &&
			readFileSync(join(clubFolder, "invitation.key"), "utf8").trim() === NETWORK_KEY.trim() &&
			parseInvitation(readFileSync(join(clubFolder, "invitation.txt"), "utf8")).key === NETWORK_KEY;
		return new Set([...files, ...(attempt(isInClub, false) ? ["club"] : []), ...attempt(readResults, [])]);
	}
}
