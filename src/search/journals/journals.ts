// Replicates the journals of all keys. Partners announce batches with HAVE, request them with WANT, and deliver them
// with RESULT. A key that signs two different batches with the same number has forked its journal, and the two batches
// prove it. This class connects the parts that do all this. It does not evaluate records: SharedSearch does, and
// reports back which keys it trusts.
import { type Batch, MAX_BATCH_BYTES } from "../batch.ts";
import type { Have } from "../payloads.ts";
import {
	event,
	type Fork,
	type Journal,
	type Partner,
	type RestoredSearch,
	type VerifiedBatch,
} from "../shared/events.ts";
import { Announcer } from "./announcer.ts";
import type { Common, JournalsDependencies } from "./dependencies.ts";
import { Fetcher } from "./fetcher.ts";
import { forkBytes, ForkDetector } from "./fork-detector.ts";
import { ForkedJournals } from "./forked-journals.ts";
import { HeadCheck } from "./head-check.ts";
import { JournalTable } from "./journal-table.ts";
import { Partners } from "./partners.ts";
import { Recovery } from "./recovery.ts";
import { Server } from "./server.ts";
import { Writer } from "./writer.ts";

/** After a suspension or a restart, a peer is normally linked again within this time. */
const RECONNECT_MS = 10_000;

type StoredJournals = Pick<
	RestoredSearch,
	"journals" | "forks" | "formerKeys" | "mayBeBackup" | "needsRecovery" | "unwritten" | "unwrittenTimes"
>;

export class Journals {
	readonly #dependencies: JournalsDependencies;
	readonly table: JournalTable;
	readonly partners: Partners;
	/** The proof of each known fork, by key. */
	readonly forks = new Map<string, Fork>();
	readonly forkDetector: ForkDetector;
	readonly writer: Writer;
	readonly announcer: Announcer;
	readonly fetcher: Fetcher;
	readonly server: Server;
	readonly recovery: Recovery;
	readonly #headCheck: HeadCheck;
	readonly #forkedJournals: ForkedJournals;
	#mayBeBackup = false;
	/**
	 * When the most recent partner disconnected. `seq` is the number of this node's last batch at that time, or null if
	 * the partner had not received that batch.
	 */
	#lastPartner = { leftAt: Number.NEGATIVE_INFINITY, seq: null as number | null };
	#deliveredToFormerPartners = 0;

	constructor(ownKey: string, dependencies: JournalsDependencies) {
		this.#dependencies = dependencies;
		this.table = new JournalTable(ownKey, dependencies.capacity);
		this.partners = new Partners(this.table);

		const common: Common = {
			...dependencies,
			table: this.table,
			partners: this.partners,
			forks: this.forks,
			verify: (batches, onVerified) => this.#verify(batches, onVerified),
			onJournalChanged: (now, journal) => this.announcer.onJournalChanged(now, journal),
		};
		this.announcer = new Announcer(common);
		this.server = new Server(common);
		this.forkDetector = new ForkDetector({ ...common, stopFetching: (key) => this.fetcher.forget(key) });
		this.fetcher = new Fetcher({
			...common,
			withoutForkAnswers: (from, batches) => this.forkDetector.onResult(from, batches),
			investigateFork: (now, partner, key, seq) => this.forkDetector.investigate(now, partner, key, seq),
			isRecovering: () => this.#isRecovering,
		});

		this.writer = new Writer({ ...common, isRecovering: () => this.#isRecovering });
		this.recovery = new Recovery({
			...common,
			onRecovered: (now) => this.writer.write(now),
			isStorageWorking: () => this.fetcher.isStorageWorking,
		});
		this.#headCheck = new HeadCheck({
			...common,
			isReceiving: (now, link) => this.fetcher.isReceiving(now, link),
			onEnded: (now, hasGrown) => {
				if (hasGrown) dependencies.emit(event("journal-recovered", { seq: this.table.own.seq }));
				this.writer.write(now);
			},
		});
		this.#forkedJournals = new ForkedJournals(common);
	}

	/** This node's previous signing keys, counting only those used since its last wrong result. */
	get formerKeys(): readonly string[] {
		return this.#forkedJournals.formerKeys;
	}

	/** Whether peers may have batches of this node's journal that it lacks. */
	get #isRecovering(): boolean {
		return this.recovery.isNeeded || this.#headCheck.isWaiting;
	}

	/**
	 * Whether this node can no longer use its key, because its journal has forked, has a wrong result, or was lost and no
	 * peer could be asked for it.
	 */
	get isKeyUnusable(): boolean {
		return this.recovery.isGivenUp || this.writer.isRetired || this.forks.has(this.table.own.key);
	}

	/**
	 * Whether every partner has confirmed all batches of this node's journal. If the last partner has just disconnected,
	 * it gets RECONNECT_MS to return.
	 */
	isReplicated(now: number): boolean {
		if (this.#forkedJournals.isBusy) return false;
		const partners = this.partners.active();
		if (partners.length > 0) return partners.every((partner) => this.partners.hasOwnJournal(partner));
		const hadEverything = this.#lastPartner.seq === this.table.own.seq && this.writer.pendingCount === 0;
		return hadEverything || now >= this.#lastPartner.leftAt + RECONNECT_MS;
	}

	/**
	 * Whether all records are signed, or are stored unsigned because no peer has answered since the start. A later run
	 * can sign those.
	 */
	get areRecordsStored(): boolean {
		if (this.writer.pendingCount === 0) return true;
		return this.#headCheck.isWaiting && this.partners.active().length === 0 && this.writer.isSaved;
	}

	/**
	 * Called at startup when peers are expected. If this node has results to deliver, it waits up to RECONNECT_MS for a
	 * peer before it may exit.
	 */
	expectPartner(now: number): void {
		this.#lastPartner = { leftAt: now, seq: 0 };
		this.#headCheck.isWaiting = this.#mayBeBackup;
	}

	/** Whether this node has had a partner, or was started with peers to dial. */
	get expectsPartner(): boolean {
		return Number.isFinite(this.#lastPartner.leftAt);
	}

	/** Gives the last partner another RECONNECT_MS, because it could not reach this node while that was asleep. */
	waitForLastPartner(now: number): void {
		if (Number.isFinite(this.#lastPartner.leftAt)) this.#lastPartner.leftAt = now;
	}

	/** The number of the last batch of this node's journal that any partner has confirmed in this run. */
	get deliveredSeq(): number {
		const { own } = this.table;
		const seqs = this.partners.active().map((partner) => this.partners.confirmedSeqOf(partner));
		return Math.min(own.seq, Math.max(this.#deliveredToFormerPartners, ...seqs));
	}

	/** Loads what the database holds. Call this before start(). */
	restore(now: number, stored: StoredJournals): void {
		// Raise the capacity if necessary, so that all stored journals fit. An earlier run may have had a higher limit.
		this.table.capacity = Math.max(this.table.capacity, stored.journals.length + 1);

		// Date the stored batches in the distant past, so that they don't count towards the limit on how fast a journal may
		// grow.
		const longAgo = Number.NEGATIVE_INFINITY;
		for (const { key, seq, hash, bytes } of stored.journals) {
			const journal = this.table.admit(0, key);
			if (journal !== undefined) this.table.advance(longAgo, journal, seq, hash, bytes);
		}

		for (const fork of stored.forks) {
			this.forks.set(fork.key, fork);
			const journal = this.table.admit(0, fork.key);
			// If the journal has batches, its stored size already includes the fork proof.
			if (journal?.seq === 0) this.table.addBytes(longAgo, journal, forkBytes(fork));
		}

		this.#forkedJournals.formerKeys = stored.formerKeys ?? [];
		this.#mayBeBackup = stored.mayBeBackup === true && !stored.needsRecovery;
		if (stored.journals.some(({ key }) => key !== this.table.own.key)) this.expectPartner(now);
		this.recovery.isNeeded = stored.needsRecovery;
		this.writer.restore(now, stored.unwritten, stored.unwrittenTimes);
	}

	start(now: number): void {
		this.fetcher.isStarted = true;
		this.recovery.start(now);
		this.#headCheck.start(now);
		this.announcer.start(now);
	}

	/** Signs the pending results, or stores them unsigned if that could fork the journal. */
	stop(now: number): void {
		this.writer.flush(now);
	}

	get timerAt(): number {
		return Math.min(
			this.announcer.timerAt,
			this.fetcher.timerAt,
			this.server.timerAt,
			this.recovery.timerAt,
			this.#headCheck.timerAt,
			this.#forkedJournals.timerAt,
			this.writer.timerAt,
		);
	}

	onTimer(now: number): void {
		this.announcer.onTimer(now);
		if (now >= this.fetcher.timerAt) this.fetcher.onTimer(now);
		if (now >= this.server.timerAt) this.server.serve(now);
		if (now >= this.recovery.timerAt) this.recovery.onTimer(now);
		if (now >= this.#headCheck.timerAt) this.#headCheck.onTimer(now);

		// Don't republish results from former keys until this node's journal is recovered: the missing batches may already
		// contain them.
		if (!this.#isRecovering) this.#forkedJournals.onTimer(now);
		if (now >= this.writer.timerAt) this.writer.write(now);
	}

	/**
	 * Skips the delay that normally lets one announcement or request cover many batches. A node calls this when it runs
	 * out of work, because the end of the search is waiting for those batches.
	 */
	hurry(now: number): void {
		this.announcer.hurry(now);
		this.fetcher.rounds.hurry(now);
		if (now >= this.fetcher.timerAt) this.fetcher.onTimer(now);
	}

	onResult(now: number, from: Partner, batches: readonly Batch[]): void {
		this.#forkedJournals.onResult(from, batches);
		this.fetcher.onResult(now, from, batches);
	}

	onUnlinked(now: number, link: number): void {
		const partner = this.partners.get(link);
		if (partner?.isActive === true) {
			// If the peer was sent all of this node's batches, don't wait for it to reconnect: an exiting peer waits for the
			// batches that it requested, but may not acknowledge them. `deliveredSeq` still counts only acknowledged batches.
			const { key, seq } = this.table.own;
			const hasAll = this.partners.hasOwnJournal(partner) || partner.heads.get(key) >= seq;
			this.#lastPartner = { leftAt: now, seq: hasAll ? seq : null };
			this.#deliveredToFormerPartners = Math.max(this.deliveredSeq, partner.confirmedSeq);
		}

		this.partners.remove(link);
		this.server.onUnlinked(link);
		this.fetcher.onUnlinked(now, link);
	}

	setTrust(journal: Journal, level: Journal["trust"]): void {
		const { key, seq } = journal;
		this.table.setTrust(journal, level);
		if (level === "rejected") this.fetcher.forget(key);
		// A trusted key has a larger quota, so batches that did not fit before may be fetched now.
		if (level === "trusted" && this.partners.withBatch(key, seq + 1).length > 0) this.fetcher.enqueue(key);
	}

	/** Returns the journal of a key that has signed a lease, created if necessary; undefined if there is no room. */
	admit(now: number, key: string): Journal | undefined {
		this.#makeRoom(now, 1, 0);
		return this.table.admit(now, key);
	}

	/**
	 * Handles a partner's HAVE: requests the batches that this node is missing, follows up signs of forks, and announces
	 * the batches that the partner is missing.
	 */
	onHave(now: number, from: Partner, have: Have): void {
		const { announcer, fetcher, forkDetector, table } = this;
		const partner = this.partners.get(from.link);
		if (partner === undefined) return;

		const isFirstHave = !partner.isActive;
		this.partners.onHave(partner, have);

		for (const [key, seq, hashPrefix] of have.heads) {
			const journal = table.find(key);
			if (journal?.trust === "rejected" || this.forks.has(key)) continue;
			// Queue a trusted journal even if its growth is being throttled: the fetcher will request it later.
			const isWanted = journal?.trust === "trusted" || table.wantsBatch(now, key, seq);
			if (seq > (journal?.seq ?? 0) && isWanted) fetcher.enqueue(key, from.link);
			if (seq === journal?.seq && !journal.hash.startsWith(hashPrefix)) {
				forkDetector.investigate(now, partner, key, seq);
			}
		}

		// Batch number 0 stands for the proof of a fork.
		for (const key of have.forks) {
			if (table.wantsForkProof(key)) forkDetector.investigate(now, partner, key, 0);
		}

		if (have.sum === table.checksum) {
			// The checksum covers this node's own journal, so a peer with the same checksum has all of it.
			partner.heads.raise(table.own.key, table.own.seq);
			announcer.sendChecksumIfNew([partner]);
			if (isFirstHave) announcer.announceUntrusted(partner);
		} else if (have.sum !== undefined) {
			announcer.onChecksumMismatch(partner, have.heads);
		}

		fetcher.rounds.request(now);
		this.recovery.onHave(now);
	}

	/**
	 * Verifies signatures, and makes room for the batches. An oversized batch counts as invalid, because the two batches
	 * of a fork must fit into one message.
	 */
	#verify(batches: readonly Batch[], onVerified: (now: number, answers: readonly VerifiedBatch[]) => void): void {
		this.#dependencies.ask({ type: "verify-batches", batches }, (now, { answers }) => {
			const bytes = answers.reduce((sum, answer) => sum + (answer?.bytes ?? 0), 0);
			this.#makeRoom(now, answers.length, bytes);
			const withoutOversized = answers.map((answer) =>
				answer !== null && answer.bytes > MAX_BATCH_BYTES ? null : answer,
			);
			onVerified(now, withoutOversized);
		});
	}

	/** Deletes journals if there is no room for this many new keys or bytes. */
	#makeRoom(now: number, newKeys: number, newBytes: number): void {
		const journals = this.table.chooseEvictions(newKeys, newBytes, this.#dependencies.isConfirmed);
		if (journals.length === 0) return;

		for (const journal of journals) {
			this.fetcher.forget(journal.key);
			this.forks.delete(journal.key);
			this.announcer.forget(journal);
			this.table.delete(now, journal);
		}

		this.#dependencies.emit({ type: "deleted", journals });
		this.#dependencies.emit({ type: "store", change: { dropKeys: journals.map(({ key }) => key) }, isDurable: false });
	}
}
