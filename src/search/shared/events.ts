// The interface of the shared search and of its journals: options, dependencies, inputs, outputs and events.
import type { KeyFault } from "../../common/penalties.ts";
import type { Journals } from "../journals/journals.ts";
import type { PackedRecords } from "../knowledge/table.ts";
import type { HashedBatch, Batch } from "../batch.ts";
import type { Proof, SharedPayload, SignedLease, Want } from "../payloads.ts";
import type { FactorRecord, ResidueRecord, WireRecord } from "../record.ts";

export interface SharedSearchOptions {
	readonly key: string;
	/** The range of exponents, both ends included. If `to` is null, the search has no end. */
	readonly from: number;
	readonly to: number | null;
	/** The number of compute processes; 0 if this node tests nothing. */
	readonly workers: number;
	/** How many short tests the engine is given at the same time. */
	readonly testsAtOnce: number;
	/** The share of the results of trusted keys that all nodes together test again. */
	readonly doubleCheck: number;
}

export interface SharedSearchDependencies {
	/** Returns a number from 0 up to, but not including, 1. */
	readonly random: () => number;
	readonly sign: (text: string) => string;
	readonly hash: (text: string) => string;
	/** The estimated time that a test takes one compute process of this node. */
	readonly secondsPerTest: (exponent: number) => number;
	/** How much of this node's running test of the exponent is done, from 0 to 1. */
	readonly shareDone: (exponent: number) => number;
	/** Whether the decimal number is a proper divisor of 2^exponent - 1. */
	readonly isFactor: (exponent: number, factor: string) => boolean;
	/** Whether an outside source, such as GIMPS, lists the exponent as composite. This settles nothing here, but such exponents are tested last. */
	readonly isListedComposite?: (exponent: number) => boolean;
}

/** What SharedSearch passes on to its parts. Each part names in its own file which of these it uses. */
export interface PartDependencies extends SharedSearchDependencies {
	readonly options: SharedSearchOptions;
	readonly emit: (output: SharedOutput) => void;
	readonly ask: Ask;
	readonly journals: Journals;
	/** Whether this node has received messages for this long without a pause. */
	readonly hasListened: (now: number, forMs: number) => boolean;
	/** The other keys that hold leases now. */
	readonly atWork: () => Iterable<number>;
	/** How many of these keys are trusted. */
	readonly trustedAtWork: () => number;
}

// Journals and partners

/** What this node knows of the journal of one key. The batches themselves are in the node's database. */
export interface Journal {
	readonly key: string;
	/** A short name for the key while its journal is here; afterwards another key may get it. This node's own key has 0. */
	readonly number: number;
	readonly hashOfKey: number;
	/** The number of the last batch that is here; 0 if there is none. */
	readonly seq: number;
	/** The hash of that batch's text; empty if there is none. */
	readonly hash: string;
	/** Bytes stored of the journal: the texts of its batches, and the proof of a fork. */
	readonly bytes: number;
	readonly trust: TrustLevel;
	/** When this node last received something new that the key signed. */
	readonly lastSeenAt: number;
}

/** Whether this node trusts a key's results. Journals of rejected keys are deleted first to make room, and those of trusted ones never. */
export type TrustLevel = "rejected" | "untrusted" | "trusted";

/** A peer that takes part in the shared search, and the link to it. */
export interface Partner {
	readonly link: number;
	readonly peer: number;
}

/** Two different batches that a key signed with the same number: the proof that it wrote two versions of its journal. */
export interface Fork {
	readonly key: string;
	readonly batches: readonly [Batch, Batch];
}

// Tests and proofs

/** The result of a test: a factor, or the residue of a Lucas-Lehmer or PRP test. */
export type TestOutcome = Pick<FactorRecord, "kind" | "factor" | "b1"> | ResidueOutcome;
export type ResidueOutcome = Pick<ResidueRecord, "kind" | "res64" | "shift"> & { readonly proof?: Proof };
export type TestKind = ResidueRecord["kind"];

/** The result of checking a proof file. holds: it proves this residue. wrong-file: its hash is wrong. failed: it could not be checked. */
export type ProofVerdict = { readonly type: "holds"; readonly res64: string } | { readonly type: "false" | "wrong-file" | "failed" };

// Questions: outputs that take time. Each has an id, which the input with its answer repeats.

/** Each question by its type, with the answer. */
interface Questions {
	/** Checks signatures. The answers come in the order of the batches. */
	readonly "verify-batches": [
		{ readonly batches: readonly Batch[] },
		{ readonly type: "batches-verified"; readonly answers: readonly VerifiedBatch[] },
	];
	/** Checks signatures. The answers come in the order of the leases. */
	readonly "verify-leases": [
		{ readonly leases: readonly SignedLease[] },
		{ readonly type: "leases-verified"; readonly answers: readonly boolean[] },
	];
	readonly "read-batches": [{ readonly wants: readonly Want[] }, { readonly type: "batches-read" } & BatchesRead];
	/** Reads a piece of a proof file from position `at`. The answer is empty if the file is not here. */
	readonly "read-piece": [{ readonly hash: string; readonly at: number }, { readonly type: "piece-read"; readonly bytes: string }];
}

/** The hash and length of a batch's text; null if the batch's signature is invalid. */
export type VerifiedBatch = { readonly hash: string; readonly bytes: number } | null;

/** The batches that fit into one RESULT, the bytes of their texts, and the requests that remain. */
export interface BatchesRead {
	readonly batches: readonly Batch[];
	readonly bytes: number;
	readonly remaining: readonly Want[];
}

type Question = { [Type in keyof Questions]: { readonly type: Type; readonly id: number } & Questions[Type][0] }[keyof Questions];
type Answer = { [Type in keyof Questions]: { readonly id: number } & Questions[Type][1] }[keyof Questions];

/** Asks a question, and calls back with the answer. */
export type Ask = (
	question: {
		[Type in keyof Questions]: {
			readonly type: Type;
			readonly onAnswer: (now: number, answer: Questions[Type][1]) => void;
		} & Questions[Type][0];
	}[keyof Questions],
) => void;

// Inputs

export type SharedInput =
	| Answer
	/** The first input, exactly once. */
	| { readonly type: "start"; readonly restored: RestoredSearch }
	/** Records of the remembered journals. Each refers to its journal by the index in that list. Comes before "loaded". */
	| { readonly type: "restored-records"; readonly records: PackedRecords }
	/** Everything remembered has been passed on, so the search may begin. */
	| { readonly type: "loaded" }
	| { readonly type: "timer" }
	/** The search may look for work, because the generate routine of the protocol ran. */
	| { readonly type: "search" }
	/** This node found a prime. It takes no new work until the next "search". */
	| { readonly type: "pause" }
	/** The node is asleep. It tests nothing until the next "search". */
	| { readonly type: "stop-search" }
	/** The node stops. Results that are not in a batch yet are written. */
	| { readonly type: "stop" }
	| { readonly type: "linked"; readonly partner: Partner }
	| { readonly type: "unlinked"; readonly link: number }
	| { readonly type: "shared-message"; readonly from: Partner; readonly message: SharedPayload }
	/** Answers "await-drain": the link has sent everything that was queued. */
	| { readonly type: "drained"; readonly link: number }
	/** Whether the database works at present. While it does not, no more batches are requested. */
	| { readonly type: "storage"; readonly works: boolean }
	/** Answers "test". */
	| { readonly type: "tested"; readonly exponent: number; readonly outcome: TestOutcome }
	/** Answers "test" if the engine could not make the test. */
	| { readonly type: "test-failed"; readonly exponent: number }
	/** The protocol tests a prime that a peer claims. The search does not test the exponent at the same time, and uses the result. */
	| { readonly type: "claim-test-started"; readonly exponent: number }
	/** That test has ended. outcome: null if there was no test after all. */
	| { readonly type: "claim-tested"; readonly exponent: number; readonly outcome: TestOutcome | null }
	/** Answers "check-proof". */
	| { readonly type: "proof-checked"; readonly exponent: number; readonly verdict: ProofVerdict }
	/** Factors from an imported list, each verified by division; ascending by exponent, one for each. */
	| { readonly type: "factors-listed"; readonly factors: readonly Pick<FactorRecord, "exponent" | "factor">[] };

/** What the database returns after a restart. */
export interface RestoredSearch {
	readonly journals: readonly Pick<Journal, "key" | "seq" | "hash" | "bytes">[];
	readonly forks: readonly Fork[];
	/** Whether the last batches of this node's own journal may be lost. Then it asks its peers for them before it writes a batch. */
	readonly needsRecovery: boolean;
	/** Results of this node that are not in its journal yet. */
	readonly unwritten: readonly WireRecord[];
	readonly lease: StoredLease | null;
	/** The trusted keys. */
	readonly known: readonly string[];
	/** The keys that published a false result. */
	readonly wrong: readonly string[];
}

export interface StoredLease {
	readonly number: number;
	readonly cells: readonly number[];
	/** Unix milliseconds. */
	readonly until: number;
	/** The start of the range at that time. All small exponents from there on were done. Missing in leases of earlier versions. */
	readonly from?: number;
}

// Outputs

export type SharedOutput =
	| Question
	/** Starts a test. Answered by "tested" or "test-failed", unless it is cancelled. The kind is set if the residue is to be compared with another key's. */
	| { readonly type: "test"; readonly exponent: number; readonly kind?: TestKind }
	| { readonly type: "cancel"; readonly exponent: number }
	/** A test of this node has found that 2^exponent - 1 is prime, and no known journal had claimed it. */
	| { readonly type: "found"; readonly exponent: number }
	/** Another key had claimed the prime, and this node has confirmed it by a test or by checking a proof. */
	| { readonly type: "confirmed"; readonly exponent: number }
	/** Write-ahead: stored before any later message that depends on it is sent. isDurable: by then it even survives a power failure. */
	| { readonly type: "store"; readonly change: SearchChange; readonly isDurable: boolean }
	| { readonly type: "send"; readonly to: readonly Partner[]; readonly payload: SharedPayload }
	/** Asks for the input "drained" once the link has sent everything that is queued for it. It does not come if the link closes before. */
	| { readonly type: "await-drain"; readonly link: number }
	/** The peer on this link sent something with an invalid signature. */
	| { readonly type: "bad-signature"; readonly link: number }
	/** The peer on this link sent a batch of a trusted key, which is a reason to keep the link. */
	| { readonly type: "credit"; readonly link: number; readonly credit: { readonly kind: "useful" } }
	/** Stores the next piece of a proof file. Position 0 begins the file again. */
	| { readonly type: "store-piece"; readonly hash: string; readonly at: number; readonly bytes: string }
	/** The file is complete and is to be checked. "proof-checked" answers it. If the proof is valid, the file stays here for others. */
	| { readonly type: "check-proof"; readonly exponent: number; readonly hash: string }
	/** Deletes an incomplete or invalid file, or this node's own file with that hash if it is not needed any more. */
	| { readonly type: "drop-proof"; readonly hash: string }
	| SharedEventOutput;

export interface SearchChange {
	/** Keys whose journals are deleted. This happens before anything else here is stored. */
	readonly dropKeys?: readonly string[] | undefined;
	readonly batches?: readonly HashedBatch[] | undefined;
	readonly forks?: readonly Fork[] | undefined;
	/** All results that are not in a batch yet; replaces the list stored before. */
	readonly unwritten?: readonly WireRecord[];
	/** The end of this node's own journal is known again: after the next start the peers need not be asked for it. */
	readonly isJournalRecovered?: true;
	/** This node's own key, if no peer could be asked where its journal ends. The next start creates a new key. */
	readonly givenUpKey?: string;
	readonly lease?: StoredLease;
	readonly standing?: { readonly known: readonly string[]; readonly wrong: readonly string[] };
}

// Events, for the log and the statistics

interface SharedEvents {
	/** This node took blocks to work on next. */
	readonly "run-taken": { readonly from: number; readonly to: number; readonly exponents: number };
	/** A test was cancelled, because another node continues with it or has a result. done: how much of it was complete, from 0 to 1. */
	readonly "test-given-up": { readonly exponent: number; readonly done: number; readonly why: "leased" | "settled" };
	readonly "page-written": { readonly seq: number; readonly records: number };
	readonly "page-taken": {
		readonly key: string;
		readonly seq: number;
		/** When the batch was written, by its owner's clock: Unix seconds. */
		readonly written: number;
		readonly records: number;
		/** The approximate number of squarings in its tests. */
		readonly squarings: number;
	};
	/** A batch was rejected: its signature is invalid, or it does not continue the journal. */
	readonly "page-refused": { readonly peer: number; readonly key: string; readonly seq: number };
	/** This node's own journal continues after the last batch that its peers had. */
	readonly "journal-recovered": { readonly seq: number };
	/** A key is trusted from now on, because enough of its results were confirmed. */
	readonly "key-known": { readonly key: string };
	/** A key published a false result. It is never trusted again. */
	readonly "key-wrong": { readonly key: string; readonly fault: KeyFault; readonly exponent: number | null };
	/** A key signed two different batches with the same number. It is never trusted again. */
	readonly "key-forked": { readonly key: string };
	readonly "factor-refused": { readonly key: string; readonly exponent: number };
	readonly "proof-verified": { readonly key: string; readonly exponent: number };
	readonly "proof-refused": { readonly key: string; readonly exponent: number };
	readonly disputed: { readonly exponent: number };
	/** All exponents from --from to --to are done. */
	readonly "range-settled": { readonly from: number; readonly to: number };
	/** Another node has used this node's key, so this one writes nothing under it any more. */
	readonly "own-journal-forked": { readonly seq: number };
}

export type SharedEventName = keyof SharedEvents;
export type SharedEventOutput = {
	readonly [Name in SharedEventName]: { readonly type: "event"; readonly event: Name; readonly facts: SharedEvents[Name] };
}[SharedEventName];

export function event<Name extends SharedEventName>(name: Name, facts: SharedEvents[Name]): SharedEventOutput {
	// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- one member of the union for each name
	return { type: "event", event: name, facts } as SharedEventOutput;
}
