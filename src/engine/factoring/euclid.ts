// Computes the gcd with 2^p - 1 and the inverse modulo 2^p - 1, for P-1 factoring. For record-size numbers, either can
// outlast a short cluster job, so they run in a worker thread and save checkpoints.
import { join } from "node:path";
import { runInThread } from "../host/thread-task.ts";
import { type EuclidState, euclidStep, gcd, HALF_GCD_MODULE, inverse, inverseFrom } from "../integers/half-gcd.ts";
import { bigIntToBytes, bytesToBigInt } from "../integers/residue-bytes.ts";
import { testsFolder } from "../saves/saves.ts";
import { StageSave } from "../saves/stage-save.ts";
import type { WorkContext } from "../sequence/sequence-run.ts";
import { reportingPause } from "../task/step-progress.ts";

/** Up to this exponent, a gcd or an inverse takes a fraction of a second, and needs no thread or save. */
export const MAX_QUICK_EXPONENT = 1_200_000;
/** The number of leading bits that one step of Euclid's algorithm reduces. A step takes about 20 s. */
const STEP_BITS = 2 ** 24;

type Context = Pick<WorkContext, "dataDir" | "saveIntervalMs" | "saveBytesPerDay" | "signal" | "onStep" | "onWarning">;

export class Euclid {
	readonly #exponent: number;
	readonly #context: Context;
	readonly #stepBits: number;
	readonly #saves: StageSave<bigint>[] = [];

	constructor(exponent: number, context: Context, stepBits = STEP_BITS) {
		this.#exponent = exponent;
		this.#context = context;
		this.#stepBits = stepBits;
	}

	get modulus(): bigint {
		return (1n << BigInt(this.#exponent)) - 1n;
	}

	async gcd(value: bigint): Promise<bigint> {
		if (this.#exponent <= MAX_QUICK_EXPONENT) return gcd(value, this.modulus);
		const [a, b] = await this.#run("gcd", [value, this.modulus, 0n, 0n]);
		return a + b;
	}

	/** Returns the inverse modulo 2^p - 1. The value must be coprime to the modulus. */
	async inverse(value: bigint): Promise<bigint> {
		if (this.#exponent <= MAX_QUICK_EXPONENT) return inverse(value, this.modulus);
		return inverseFrom(await this.#run("inverse", [value, this.modulus, 1n, 0n]), this.modulus);
	}

	/** Deletes the checkpoint files of this object's gcd and inverse computations. */
	async removeSaves(): Promise<void> {
		for (const save of this.#saves) await save.remove();
	}

	async #run(name: string, state: EuclidState): Promise<EuclidState> {
		const exponent = this.#exponent;
		const save = this.#saveFor(`${name}-${BigInt.asUintN(64, state[0]).toString(16)}`);
		state = ((await save.read())?.values as EuclidState | undefined) ?? state;

		const isFinished = (): boolean => state[0] === 0n || state[1] === 0n;
		if (isFinished()) return state;

		const pause = reportingPause(exponent, "gcd", this.#context);
		const saved = () => ({ position: [], values: state });
		await save.runSteps(saved, async () => {
			state = await runInThread(HALF_GCD_MODULE, euclidStep, [state, this.#stepBits], pause);
			return !isFinished();
		});

		// Save a finished inverse, because stage 2 of P-1 needs it again whenever it resumes.
		if (name === "inverse") await save.write(saved());
		return state;
	}

	#saveFor(name: string): StageSave<bigint> {
		const exponent = this.#exponent;
		const { dataDir } = this.#context;
		const path = dataDir === null ? undefined : join(testsFolder(dataDir), `M${exponent}-p-1-${name}.stage`);
		const bytesOf = (value: bigint): Uint8Array => bigIntToBytes(value, Math.ceil(exponent / 8));
		const save = new StageSave(path, { exponent, bytesOf, digitsOf: bytesToBigInt }, this.#context);
		this.#saves.push(save);
		return save;
	}
}
