// The Fermat probable-prime test (PRP). If N = 2^p - 1 is prime, then 3^(N-1) = 1 modulo N. Starting from 3, the test
// squares p times modulo N, so its i-th value, or "residue", is x(i) = 3^(2^i). The base classes check every squaring,
// and handle rollback and the random bit rotation ("shift"). This class adds the residues that a proof needs.
import { rotateBytes } from "../integers/residue-bytes.ts";
import type { ResidueStore } from "../proof/residue-store.ts";
import { type GerbiczOptions, GerbiczSequence } from "./gerbicz.ts";
import { type Unshifted, unshiftedBytes } from "./shifts.ts";

interface ProbablePrimeOptions extends GerbiczOptions {
	/** The start value. Default: 3. */
	readonly start?: Unshifted;
	/** Stores residues of the sequence for a proof. */
	readonly residues?: ResidueStore | undefined;
}

export class ProbablePrime extends GerbiczSequence {
	readonly kind = "PRP";
	readonly #residues: ResidueStore | undefined;

	constructor(options: ProbablePrimeOptions) {
		super(options, options.start ?? 3);
		this.#residues = options.residues;
	}

	protected override nextIterationToKeep(): number {
		return Math.min(this.#residues?.nextIteration(this.iteration) ?? this.iterations, this.iterations);
	}

	/** Stores a residue for the proof, and reloads the stored bytes so that the next check covers them. */
	protected override keepResidue(): void {
		if (this.#residues === undefined) return;
		this.assertCountersAgree();
		this.squarer.load(this.#storeResidue(this.#residues));
	}

	/** Stores the unshifted residue, and returns it shifted again. A separate method lets the copy be freed on return. */
	#storeResidue(residues: ResidueStore): Uint8Array {
		const bytes = unshiftedBytes(this.readPoint(), this.exponent);
		residues.add(this.iteration, bytes);
		return rotateBytes(bytes, this.shift, this.exponent);
	}
}
