// Simulated proof files. Each begins with the residue that it proves, and only one with the correct
// residue is valid.
import type { Clock } from "../../src/simulation/clock.ts";
import { hashOf } from "./simulated-crypto.ts";
import { prpResidueOf } from "./residues.ts";
import type { Input } from "../../src/search/core/events.ts";
import { PROOF_PIECE_BYTES } from "../../src/search/limits.ts";
import { base64Length, type Proof } from "../../src/search/payloads.ts";
import type { ProofVerdict } from "../../src/search/shared/events.ts";

const POWER = 5;
const HEADER_BYTES = 60;
const READ_MS = 1;
const CHECK_MS = 500;

export interface SimulatedProofsDependencies {
	readonly clock: Clock;
	readonly answer: (input: Input) => void;
	/** The files that earlier runs have left. */
	readonly files?: Map<string, string>;
}

export class SimulatedProofs {
	readonly #dependencies: SimulatedProofsDependencies;
	/** The complete files by their hashes, in base64url. */
	readonly files: Map<string, string>;
	/** Files that are being downloaded. */
	readonly #downloads = new Map<string, string>();

	constructor(dependencies: SimulatedProofsDependencies) {
		this.#dependencies = dependencies;
		this.files = dependencies.files ?? new Map();
	}

	/** Makes a proof of this residue, which may be false. */
	make(exponent: number, res64: string): Proof {
		const bytes = (POWER + 1) * Math.ceil(exponent / 8) + HEADER_BYTES;
		const file = `M${exponent}_${res64}_`.padEnd(base64Length(bytes), "x");
		const hash = hashOf(file);
		this.files.set(hash, file);
		return { power: POWER, bytes, hash };
	}

	read(id: number, hash: string, at: number): void {
		const { clock, answer } = this.#dependencies;
		const bytes = (this.files.get(hash) ?? "").slice(base64Length(at), base64Length(at + PROOF_PIECE_BYTES));
		clock.after(READ_MS, () => answer({ type: "piece-read", id, bytes }));
	}

	storePiece(hash: string, at: number, bytes: string): void {
		this.#downloads.set(hash, (at === 0 ? "" : (this.#downloads.get(hash) ?? "")) + bytes);
	}

	check(exponent: number, hash: string): void {
		const { clock, answer } = this.#dependencies;
		const isIntact = this.#store(hash);

		const file = this.files.get(hash) ?? "";
		const [, res64 = ""] = file.split("_");
		const isTrue = file.startsWith(`M${exponent}_`) && res64 === prpResidueOf(exponent);
		let verdict: ProofVerdict = isTrue ? { type: "holds", res64 } : { type: "false" };
		if (!isIntact) verdict = { type: "wrong-file" };
		clock.after(CHECK_MS, () => {
			if (verdict.type === "false" && file.startsWith(`M${exponent}_`)) this.files.delete(hash);
			answer(this.listing);
			answer({ type: "proof-checked", exponent, verdict });
		});
	}

	keep(exponent: number, hash: string): void {
		const { clock, answer } = this.#dependencies;
		const outcome = this.#store(hash) ? "kept" : "wrong-file";
		clock.after(READ_MS, () => answer({ type: "proof-kept", exponent, outcome }));
	}

	drop(hash: string): void {
		if (!this.#downloads.delete(hash)) this.files.delete(hash);
	}

	get listing(): Input {
		const room = { member: Infinity, stranger: Infinity };
		return { type: "proofs-stored", stored: { hashes: new Set(this.files.keys()), room } };
	}

	/** Stores the file if it has the right hash, and returns whether it has. */
	#store(hash: string): boolean {
		const { clock, answer } = this.#dependencies;
		const file = this.#downloads.get(hash) ?? this.files.get(hash) ?? "";
		if (hashOf(file) !== hash) return false;

		this.#downloads.delete(hash);
		this.files.set(hash, file);
		clock.after(0, () => answer(this.listing));
		return true;
	}
}
