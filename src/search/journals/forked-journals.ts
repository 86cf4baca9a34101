// Reads the journals that this node wrote under former keys and that have forked, so that it can republish their
// results under its current key. A journal forks when two different batches of results are signed with the same
// sequence number. Other nodes then ignore the whole journal, although the usual cause is harmless: a restored backup,
// or a copied data folder.
//
// The database has one version ("branch") of such a journal, and partners may have others. A peer's branch is read
// backwards from its last batch, until it joins a branch that was read before. Progress is not stored: every start
// repeats the process, so no result is lost after a crash or when a peer returns months later.
import type { Batch } from "../batch.ts";
import { MAX_BATCHES_PER_WANT, WANT_TIMEOUT_MS } from "../limits.ts";
import type { Want } from "../payloads.ts";
import type { Partner, VerifiedBatch } from "../shared/events.ts";
import type { Common } from "./dependencies.ts";
import type { PartnerState } from "./partners.ts";

/** A partner is skipped after this many unanswered requests, until it connects again. */
const MAX_TIMEOUTS = 3;

/** The download of one partner's version (branch) of a forked journal. */
interface Download {
	readonly key: string;
	readonly partner: PartnerState;
	/** The number of the highest missing batch. Its expected `hash` is unknown for the branch's last batch. */
	seq: number;
	hash?: string;
	headHash?: string;
	/** The answers to the latest request so far, in ascending order. */
	received: Batch[];
	/** When to send the next request, or to repeat the latest one. */
	requestAt: number;
	timeouts: number;
}

type Dependencies = Pick<Common, "ask" | "emit" | "forks" | "partners" | "table" | "verify">;

export class ForkedJournals {
	readonly #dependencies: Dependencies;
	formerKeys: readonly string[] = [];
	/** The keys whose stored branches have been read, or are being read. */
	readonly #readKeys = new Set<string>();
	#isReading = false;
	/** For each partner, the former keys whose forked journals have already been requested from it. */
	readonly #askedKeys = new WeakMap<PartnerState, readonly string[]>();
	/** The hash of the last batch of each downloaded branch (version) of a forked journal. */
	readonly #downloadedHeads = new Set<string>();
	#download: Download | undefined;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** Whether a known branch (version) of a former key's forked journal has yet to be read. */
	get isBusy(): boolean {
		return this.#isReading || this.#unreadKey !== undefined || (this.#download ?? this.#nextDownload()) !== undefined;
	}

	get timerAt(): number {
		return this.#download?.requestAt ?? Number.POSITIVE_INFINITY;
	}

	/**
	 * Continues reading the forked journals. Sends at most one request, to leave most of a partner's rate limit to the
	 * fetcher.
	 */
	onTimer(now: number): void {
		const { emit, partners, table } = this.#dependencies;
		if (this.#download === undefined) {
			if (this.#isReading) return;
			const key = this.#unreadKey;
			if (key !== undefined) {
				this.#readKeys.add(key);
				return this.#readStored([[key, 1, table.find(key)?.seq ?? 0]]);
			}
			this.#download = this.#nextDownload();
		}

		const download = this.#download;
		if (download === undefined) return;
		if (partners.get(download.partner.link) === undefined) return this.#end(download);
		if (now < download.requestAt) return;
		if (download.timeouts++ >= MAX_TIMEOUTS) return this.#end(download);

		download.received = [];
		download.requestAt = now + WANT_TIMEOUT_MS;
		emit({ type: "send", to: [download.partner], payload: { msg_type: "WANT", data: [wantOf(download)] } });
	}

	/** Handles the batches in a RESULT that belong to the current download, and ignores the rest. */
	onResult(from: Partner, batches: readonly Batch[]): void {
		const download = this.#download;
		if (download?.partner.link !== from.link) return;

		const { received } = download;
		const [key, firstSeq, count] = wantOf(download);
		for (const batch of batches) {
			if (batch.key !== key || batch.seq !== firstSeq + received.length || batch.seq > download.seq) continue;
			received.push(batch);
			if (received.length === count) this.#verify(download);
		}
	}

	get #forkedKeys(): string[] {
		return this.formerKeys.filter((key) => this.#dependencies.forks.has(key));
	}

	get #unreadKey(): string | undefined {
		return this.#forkedKeys.find((key) => !this.#readKeys.has(key));
	}

	#readStored(wants: readonly Want[]): void {
		const { ask, emit } = this.#dependencies;
		this.#isReading = wants.length > 0;
		if (!this.#isReading) return;
		ask({ type: "read-batches", wants }, (_now, { batches, remaining }) => {
			emit({ type: "former-batches", batches });
			this.#readStored(remaining);
		});
	}

	#nextDownload(): Download | undefined {
		for (const key of this.#forkedKeys) {
			const sources = this.#dependencies.partners.withBatch(key, 1);
			const partner = sources.find((each) => this.#askedKeys.get(each)?.includes(key) !== true);
			if (partner === undefined) continue;
			const seq = partner.heads.get(key);
			return { key, partner, seq, received: [], requestAt: Number.NEGATIVE_INFINITY, timeouts: 0 };
		}
		return undefined;
	}

	#verify(download: Download): void {
		const { ask, verify } = this.#dependencies;
		const { key, received } = download;
		const lowest = received[0]!;
		verify(received, (_now, answers) => {
			ask({ type: "read-batches", wants: [[key, lowest.seq, 1]] }, (now, { batches: [stored] }) => {
				// Ignore these batches if the download timed out while they were being verified.
				if (this.#download !== download || download.received !== received) return;
				this.#onVerified(now, download, answers, stored?.sig === lowest.sig);
			});
		});
	}

	#onVerified(now: number, download: Download, answers: readonly VerifiedBatch[], joinsStored: boolean): void {
		const { emit } = this.#dependencies;
		const { partner, received } = download;
		const hashes = answers.filter((answer) => answer !== null).map(({ hash }) => hash);
		if (hashes.length < received.length) {
			emit({ type: "bad-signature", link: partner.link });
			return this.#end(download);
		}

		// Require an unbroken hash chain. By mixing batches of different branches, a partner could make a branch seem
		// complete.
		const isChain = hashes.every((hash, index) => hash === (received[index + 1]?.prev ?? download.hash ?? hash));
		if (!isChain) return this.#end(download);

		emit({ type: "former-batches", batches: received });
		const headHash = download.headHash ?? answers.at(-1)!.hash;
		const { seq, prev } = received[0]!;
		if (seq === 1 || joinsStored || hashes.some((hash) => this.#downloadedHeads.has(hash))) {
			this.#downloadedHeads.add(headHash);
			return this.#end(download);
		}

		this.#download = { ...download, headHash, seq: seq - 1, hash: prev, received: [], requestAt: now, timeouts: 0 };
	}

	#end({ key, partner }: Download): void {
		this.#askedKeys.set(partner, [...(this.#askedKeys.get(partner) ?? []), key]);
		this.#download = undefined;
	}
}

function wantOf({ key, seq }: Download): Want {
	const count = Math.min(seq, MAX_BATCHES_PER_WANT);
	return [key, seq + 1 - count, count];
}
