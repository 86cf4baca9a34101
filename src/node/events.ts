// Everything that passes between the core and its surroundings: inputs tell it what happened, outputs say what must be done. Most of them belong to one of
// its two parts, whose interface describes them: src/protocol/events.ts and src/search/shared/events.ts.
//
// The contract, which driver.ts implements: hand over one input at a time, perform its outputs in the order given, then set the timer for core.timerAt().
// Outputs that need time to perform, such as a test, are answered by a later input.
import type { NodeInput, NodeOutput, RestoredNode } from "../protocol/events.ts";
import type { RestoredSearch, SharedInput, SharedOutput, TestOutcome } from "../search/shared/events.ts";

/** What a node knows from its earlier runs. */
export interface RestoredCore {
	readonly node: RestoredNode;
	/** Null for a node without a shared search. */
	readonly search: RestoredSearch | null;
}

type FromProtocol<Type extends NodeOutput["type"]> = Extract<NodeOutput, { readonly type: Type }>;
type FromSearch<Type extends SharedOutput["type"]> = Extract<SharedOutput, { readonly type: Type }>;

type FromSurroundings =
	| "timer"
	| "opened"
	| "dial-failed"
	| "addresses-found"
	| "received"
	| "closed"
	| "verified"
	| "rumour"
	| "sleep"
	| "wake-up"
	| "reset";
/** The core passes these from the protocol to the search, or makes them itself. */
type Internal = "search" | "pause" | "stop-search" | "linked" | "unlinked" | "shared-message" | "claim-test-started" | "claim-tested";

export type Input =
	/** The first input, exactly once. */
	| { readonly type: "start"; readonly restored: RestoredCore }
	/** Answers "check". outcome: of the test that was made for it, which then counts as the search's own; null if there was none. */
	| (Extract<NodeInput, { readonly type: "verdict" }> & { readonly outcome: TestOutcome | null })
	| Extract<NodeInput, { readonly type: FromSurroundings }>
	| Exclude<SharedInput, { readonly type: "start" | Internal }>;

export type Output = ConnectionOutput | StorageOutput | SignatureOutput | EngineOutput | ProofOutput | ReportOutput;

export type ConnectionOutput = FromProtocol<"send" | "dial" | "trust" | "credit" | "close-link" | "ban"> | FromSearch<"await-drain">;

/**
 * Write-ahead: "record" and "store" must be stored before any later "send" whose message depends on them (KINDS[type].waitsForRecords). Other outputs need
 * not wait. The driver holds those messages back and repeats failed writes, so storage only has to write.
 */
export type StorageOutput = FromProtocol<"record"> | FromSearch<"store" | "read-batches">;

/** Check Ed25519 signatures. */
export type SignatureOutput = FromProtocol<"verify"> | FromSearch<"verify-batches" | "verify-leases">;

export type EngineOutput = FromProtocol<"check"> | FromSearch<"test" | "cancel">;

/** Files of proofs, named by their hash. They are transferred in pieces, in order. */
export type ProofOutput = FromSearch<"read-piece" | "store-piece" | "check-proof" | "drop-proof">;

/** For logs, counters and the page. Nothing has to be done. */
type ReportOutput = FromProtocol<"message-received" | "dropped" | "fault" | "event"> | FromSearch<"event">;
