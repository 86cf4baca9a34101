// Decides which kernels can be trusted. A kernel is one build of the Fourier transform that squares large numbers, and
// the fast ones rely on experimental features of V8 and Node. So before a compute process uses a kernel and a shape
// (arrangement of the data) for real work, it runs a small computation with that kernel and a similar shape, and
// compares every bit of the result with BigInt's (self-check.ts).
import { EngineError } from "../engine.ts";
import { isNative, type KernelName, type LaneKernelName } from "../kernel/variants.ts";
import type { KernelChoice } from "../limits.ts";
import { defaultShape } from "./default-shape.ts";
import { whySlow } from "./kernels.ts";
import { agreesWithBigInt, shapesToCheck } from "./self-check.ts";

/** The length of a short transform that every kernel supports. */
const SHORT_LENGTH = 256;

/**
 * A list of kernels, probably the fastest first. A kernel drops out when it fails a check. A check takes a few
 * milliseconds, or up to a second for the longest transforms.
 */
export class TrustedKernels {
	readonly #candidates: readonly KernelName[];
	readonly #reasons: readonly string[];
	readonly #checked = new Set<string>();
	readonly #failed = new Set<string>();

	/** `reasons` tells the user why the other kernels cannot be used. */
	constructor(candidates: readonly KernelName[], reasons: readonly string[] = []) {
		this.#candidates = candidates;
		this.#reasons = reasons;
	}

	/** The kernel that is probably the fastest, or undefined if only BigInt is left. */
	get first(): KernelName | undefined {
		return this.usable[0];
	}

	/** The kernels that pass the check with a short transform. */
	all(): readonly KernelName[] {
		return this.#candidates.filter((kernel) => this.passesCheck(kernel));
	}

	/** All kernels that have not failed a check so far. */
	get usable(): readonly KernelName[] {
		return this.#candidates.filter((kernel) => !this.#failed.has(kernel));
	}

	/** Why kernels cannot be used, for the user. */
	get refused(): readonly string[] {
		const failed = this.#candidates.filter((kernel) => this.#failed.has(kernel));
		return [...this.#reasons, ...failed.map((kernel) => `${kernel}: failed the self-test`)];
	}

	/**
	 * Checks the code that a kernel uses for this shape, unless that was done before. A kernel that fails one check is
	 * not used again for any shape.
	 */
	passesCheck(
		kernel: KernelName | LaneKernelName,
		shape = defaultShape(SHORT_LENGTH, kernel),
		multipliesPolynomials = false,
	): boolean {
		for (const small of shapesToCheck(shape)) {
			const key = JSON.stringify([kernel, small, multipliesPolynomials]);
			if (!this.#checked.has(key) && !agreesWithBigInt(kernel, small, multipliesPolynomials)) this.#failed.add(kernel);
			this.#checked.add(key);
		}
		return !this.#failed.has(kernel);
	}
}

/**
 * Moves the kernel that the user chose to the front of the list. The others remain as fallbacks. Throws EngineError if
 * the chosen kernel is unusable.
 */
export function preferChosenKernel(
	choice: KernelChoice,
	{ kernels, refused }: { readonly kernels: readonly KernelName[]; readonly refused: readonly string[] },
): TrustedKernels {
	if (choice === "auto") return new TrustedKernels(kernels, refused);

	const isChosen = (kernel: KernelName) => kernel === choice || (choice === "native" && isNative(kernel));
	const trusted = new TrustedKernels(
		[...kernels.filter(isChosen), ...kernels.filter((kernel) => !isChosen(kernel))],
		refused,
	);
	const { first } = trusted;
	if (first !== undefined && isChosen(first) && trusted.passesCheck(first)) return trusted;

	const obstacle = choice.startsWith("native") ? whySlow() : undefined;
	const reasons = obstacle === undefined ? trusted.refused.filter((line) => line.startsWith(choice)) : [obstacle];
	throw new EngineError([`--kernel ${choice} cannot be used here`, ...reasons].join("; "));
}
