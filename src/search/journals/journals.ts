// The journals of all keys. A journal is a signed append-only log in which a node publishes its results. It consists of batches: signed blocks of records,
// each with the hash of the batch before it. Every node keeps a copy of every journal.
// This class connects the parts that write the own journal, fetch and serve the others, and find forks. It does not evaluate records: the search does,
// and says which keys it trusts.
import type { Have } from "../payloads.ts";
import { type Batch, MAX_BATCH_BYTES } from "../batch.ts";
import { Announcer } from "./announcer.ts";
import { Fetcher } from "./fetcher.ts";
import { ForkDetector, sizeOf } from "./fork-detector.ts";
import { JournalTable } from "./journal-table.ts";
import { Partners } from "./partners.ts";
import { Recovery } from "./recovery.ts";
import { Server } from "./server.ts";
import type {
	Ask,
	Fork,
	Journal,
	VerifiedBatch,
	Partner,
	RestoredSearch,
	SharedOutput,
	SharedSearchDependencies,
	TrustLevel,
} from "../shared/events.ts";
import { Writer } from "./writer.ts";

interface JournalsDependencies extends Pick<SharedSearchDependencies, "hash" | "random" | "sign"> {
	readonly emit: (output: JournalsOutput) => void;
	readonly ask: Ask;
	/** Whether a trusted key published some of the same results. Among untrusted keys, these lose their journals last. */
	readonly isConfirmed: (journal: Journal) => boolean;
}

/** What the database returns of them after a restart. */
type RememberedJournals = Pick<RestoredSearch, "journals" | "forks" | "needsRecovery" | "unwritten">;

/** What the journals output besides what leaves the search. */
export type JournalsOutput =
	| SharedOutput
	/** A batch of another key was added to its journal. link: the one over which it came. */
	| { readonly type: "batch"; readonly journal: Journal; readonly batch: Batch; readonly link: number }
	/** It is proved that the key wrote two versions of its journal. */
	| { readonly type: "forked"; readonly journal: Journal }
	/** These journals were deleted to make room. From now on other keys may get their numbers. */
	| { readonly type: "deleted"; readonly journals: readonly Journal[] };

export class Journals {
	readonly dependencies: JournalsDependencies;
	readonly table: JournalTable;
	readonly partners: Partners;
	/** The proof that a key wrote two versions of its journal, by key. */
	readonly forks = new Map<string, Fork>();
	readonly forkDetector = new ForkDetector(this);
	readonly writer = new Writer(this);
	readonly announcer = new Announcer(this);
	readonly fetcher = new Fetcher(this);
	readonly server = new Server(this);
	readonly recovery = new Recovery(this);

	constructor(ownKey: string, dependencies: JournalsDependencies) {
		this.dependencies = dependencies;
		this.table = new JournalTable(ownKey);
		this.partners = new Partners(this.table);
	}

	nextAt(): number {
		const { announcer, fetcher, server, recovery, writer } = this;
		return Math.min(announcer.nextAt(), fetcher.nextAt(), server.serveAt, recovery.lookAt, writer.batchAt);
	}

	/** Whether this node can no longer use its key, because the key is forked or no peer knows where its journal ends. */
	get isKeySpent(): boolean {
		return this.recovery.isGivenUp || this.forks.has(this.table.own.key);
	}

	/** Whether every partner has all batches of this node's own journal. */
	get isKnownToAll(): boolean {
		const { own, sum } = this.table;
		// A partner with the same checksum has the same batches of all trusted keys. It may have sent that checksum before this node had it.
		return this.partners.active().every((view) => view.sum === sum || view.has.of(own.key) >= own.seq);
	}

	/** Restores the journals after a restart. Called once, before everything else. */
	remember(now: number, { journals, forks, needsRecovery, unwritten }: RememberedJournals): void {
		const longAgo = Number.NEGATIVE_INFINITY;
		for (const { key, seq, hash, bytes } of journals) {
			const journal = this.table.admit(0, key);
			if (journal !== undefined) this.table.advance(longAgo, journal, seq, hash, bytes);
		}
		for (const fork of forks) {
			this.forks.set(fork.key, fork);
			const journal = this.table.admit(0, fork.key);
			// If the journal has batches, its stored size already includes the proof.
			if (journal?.seq === 0) this.table.grew(longAgo, journal, sizeOf(fork));
		}
		this.recovery.needsRecovery = needsRecovery;
		this.writer.remember(now, unwritten);
	}

	start(now: number): void {
		this.recovery.start(now);
		this.announcer.start(now);
	}

	wake(now: number): void {
		this.announcer.wake(now);
		this.fetcher.wake(now);
		if (now >= this.server.serveAt) this.server.serve(now);
		if (now >= this.recovery.lookAt) this.recovery.look(now);
		if (now >= this.writer.batchAt) this.writer.write(now);
	}

	unlinked(now: number, link: number): void {
		this.partners.unlinked(link);
		this.server.unlinked(link);
		this.fetcher.unlinked(now, link);
	}

	/** The search has changed its trust in a key. */
	trust(journal: Journal, level: TrustLevel): void {
		const { key, seq } = journal;
		this.table.setTrust(journal, level);
		if (level === "rejected") this.fetcher.forget(key);
		// A trusted key may store more, so batches that had no room before may be fetched now.
		if (level === "trusted" && this.partners.having(key, seq + 1).length > 0) this.fetcher.lacks(key);
	}

	/** The key signed something other than a batch. Returns its journal, which is created if there is room. */
	admit(now: number, key: string): Journal | undefined {
		this.#makeRoom(1, 0);
		return this.table.admit(now, key);
	}

	/** Takes in a HAVE: requests the batches that this node lacks, and tells the partner about those that the partner lacks. */
	have(now: number, from: Partner, have: Have): void {
		const view = this.partners.get(from.link);
		if (view === undefined) return;
		const isFirst = !view.takesPart;
		this.partners.received(view, have);
		for (const [key, seq, hash] of have.heads) {
			const journal = this.table.find(key);
			if (journal?.trust === "rejected" || this.forks.has(key)) continue;
			if (seq > (journal?.seq ?? 0)) {
				if (this.table.wants(now, key, seq)) this.fetcher.lacks(key, from.link);
			} else if (seq === journal?.seq && !journal.hash.startsWith(hash)) this.forkDetector.suspect(view, key, seq);
		}
		for (const key of have.forks) if (this.table.wantsProof(key)) this.forkDetector.suspect(view, key, 0);
		if (have.sum !== undefined && have.sum !== this.table.sum) this.announcer.sumDiffers(view, have.heads);
		// A partner with the same checksum has the same batches of all trusted keys, including this node's own.
		if (have.sum === this.table.sum) {
			this.partners.hasUpTo(view, this.table.own.key, this.table.own.seq);
			this.announcer.updateSum([view]);
			if (isFirst) this.announcer.announceUntrusted(view);
		}
		this.fetcher.askSoon(now);
		this.recovery.answered(now);
	}

	/** Has the signatures of the batches checked. A batch that is too long counts as unsigned, since the proof of a fork needs two batches on one line. */
	verify(batches: readonly Batch[], onAnswer: (now: number, answers: readonly VerifiedBatch[]) => void): void {
		this.dependencies.ask({
			type: "verify-batches",
			batches,
			onAnswer: (now, { answers }) => {
				const bytes = answers.reduce((sum, answer) => sum + (answer?.bytes ?? 0), 0);
				this.#makeRoom(answers.length, bytes);
				const sized = answers.map((answer) => (answer !== null && answer.bytes > MAX_BATCH_BYTES ? null : answer));
				onAnswer(now, sized);
			},
		});
	}

	/** Deletes journals if there is no room for this many new keys or bytes. */
	#makeRoom(newKeys: number, newBytes: number): void {
		const journals = this.table.crowdedOut(newKeys, newBytes, this.dependencies.isConfirmed);
		if (journals.length === 0) return;
		for (const journal of journals) {
			this.fetcher.forget(journal.key);
			this.forks.delete(journal.key);
			this.announcer.forget(journal);
			this.table.delete(journal);
		}
		this.dependencies.emit({ type: "deleted", journals });
		this.dependencies.emit({ type: "store", change: { dropKeys: journals.map(({ key }) => key) }, isDurable: false });
	}
}
