// The facts that proof-plan.ts reads. proofs.ts creates them.
import type { DisputeDuty } from "../checks/dispute-duty.ts";
import type { Disputes } from "../checks/disputes.ts";
import type { DoubleChecks } from "../checks/double-checks.ts";
import type { TrustRounds } from "../checks/trust-rounds.ts";
import type { PartDependencies } from "../part-dependencies.ts";
import type { CheckReason } from "../restart/stored-agenda.ts";
import type { Tasks } from "../tasks.ts";
import type { OwnBlocks } from "../work/own-blocks.ts";
import type { Reservations } from "../work/reservations.ts";
import type { ProofFetcher } from "./proof-fetcher.ts";
import type { Offer, ProofOffers } from "./proof-offers.ts";
import type { ProofTurns } from "./proof-turns.ts";
import type { Uploads } from "./uploads.ts";

export interface Facts extends PartDependencies {
	readonly disputeDuty: DisputeDuty;
	readonly disputes: Disputes;
	readonly doubleChecks: DoubleChecks;
	readonly own: OwnBlocks;
	readonly reservations: Reservations;
	readonly rounds: TrustRounds;
	readonly tasks: Tasks;

	readonly fetcher: ProofFetcher;
	readonly offers: ProofOffers;
	readonly proofChecks: ProofChecks;
	readonly turns: ProofTurns;
	readonly uploads: Uploads;
}

/** A test that a proof makes unnecessary: a check of another node's result, or a long test that this node has begun. */
export type SavedTest = Exclude<CheckReason, "prime"> | "begun";

export interface Check {
	readonly offer: Offer;
	/** "turn": nodes take turns to check new proofs, and this node's has come. "export": the user wants the file. */
	readonly reason: SavedTest | "turn" | "export";
}

/** What proof-checker.ts has begun, and what it has learned from failures. */
export class ProofChecks {
	/** The proofs that are being downloaded or checked, by exponent. */
	readonly started = new Map<number, Check>();
	/** The exponents for which a proof should have saved a test, but gave no result. */
	readonly failed = new Set<number>();
	/** Until then, this node checks no proofs of untrusted keys, because one has offered a false proof. */
	strangersPausedUntil = Number.NEGATIVE_INFINITY;

	isStarted(offer: Offer): boolean {
		return this.started.get(offer.exponent)?.offer === offer;
	}
}
