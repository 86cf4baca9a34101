// Verifies a proof file in version 2 of GIMPS's format, and derives from it whether the number is a probable prime. The
// method is Pietrzak's (K. Pietrzak, Simple verifiable delay functions, 2018).
//
// The file claims that T squarings modulo a number N lead from a start value A to the final "residue" B. It supplies
// the value M in the middle. With a pseudo-random challenge h, the two halves "fold" into one claim of half the length:
// T / 2 squarings lead from A^h M to M^h B. After `power` folds, the remaining squarings are simply done. With the
// usual challenges of 64 bits, a false proof passes with a probability of about 2^-64, except for the cheat described
// in fermat-verdict.ts. A failure could also be an error of this machine, so a proof that fails with the floating-point
// transform gets a second attempt, with a longer transform if there is one.
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import { checksumOfResult, isIntact, resultWithChecksum, withChecksum } from "../checksums.ts";
import { EngineError, NotAProofError, type ProofVerdict } from "../engine.ts";
import { now } from "../host/machine.ts";
import { inSteps } from "../host/steps.ts";
import { type Pause, pauseUnlessAborted, yieldToEventLoop } from "../host/thread-task.ts";
import { isZero } from "../integers/residue-bytes.ts";
import type { StageSave } from "../saves/stage-save.ts";
import { PROGRESS_INTERVAL_MS, type WorkContext } from "../sequence/sequence-run.ts";
import { BigIntSquarer } from "../squaring/bigint-squarer.ts";
import { ROUND_OFF_LIMIT, type Squarer } from "../squaring/squarer.ts";
import { areCongruent, fermatVerdict, type Outcome, RESIDUE_TYPE } from "./fermat-verdict.ts";
import { loadPower, multiplyBy, POWER_SLOTS } from "./powers.ts";
import {
	Challenge,
	openProof,
	PROOF_VERSION,
	type ProofFile,
	type ProofHeader,
	rethrowExplained,
} from "./proof-file.ts";
import { InvalidProofError } from "./proved-number.ts";
import { type Folded, type SaveContext, VerificationSaves } from "./verification-saves.ts";

interface VerifyContext extends Omit<WorkContext, "dataDir" | "saveIntervalMs" | "saveBytesPerDay">, SaveContext {
	/**
	 * Set for a proof that this process has just built. It need not be checked for the cheat described in
	 * fermat-verdict.ts.
	 */
	readonly isOwn?: boolean;
}

/**
 * The approximate cost in squarings of raising a residue to the power of a challenge (a hash, usually of 64 bits). It
 * is used for progress reports.
 */
const POWER_SQUARINGS = 90;

const NO_RESULT = { prime: false, res64: "0".repeat(16), residueType: RESIDUE_TYPE.final } as const;
/** The outcome if the rounding error was so large that the arithmetic may have been wrong. */
const INCONCLUSIVE: Outcome = { ...NO_RESULT, refusal: "the round-off is too large to check it here" };
/** The outcome if the final residue was damaged in memory on its way to the verdict. */
const DAMAGED: Outcome = { ...NO_RESULT, refusal: "its final residue has changed in memory during the check" };

/**
 * Verifies a proof file. If aborted, it saves and rejects with the signal's reason. Rejects with EngineError if the
 * file is not a proof that can be verified here.
 */
export async function verifyProof(path: string, context: VerifyContext): Promise<ProofVerdict> {
	try {
		await using file = await openProof(path);
		const started = now();
		const { number, power, multiplicity, base, hashSize } = file.header;
		await context.checkRequirements?.(number.n);

		// Read all residues once, to reject an invalid file before memory is allocated for the arithmetic.
		for (let proof = 0; proof < multiplicity; proof++) {
			for (let i = 0; i <= power; i++) await file.residue(proof, i);
		}

		const md5 = await md5Of(path);
		const saves = new VerificationSaves(number.text, md5, context);
		const outcome = await verifyWithRetry(path, file, saves, context);
		const claims = resultWithChecksum({ exponent: number.n, ...outcome });

		await saves.remove();
		if (outcome === INCONCLUSIVE || outcome === DAMAGED) throw new EngineError(`${path}: ${outcome.refusal}`);
		if ((await md5Of(path)) !== md5) throw new EngineError(`${path}: the file changed during verification`);

		const proof = { version: PROOF_VERSION, power, hashSize, md5, file: path };
		const cost = { squarings: totalCost(file.header), seconds: (now() - started) / 1000 };
		return { number: number.text, base, proof, multiplicity, ...claims, ...cost };
	} catch (error) {
		throw error instanceof InvalidProofError ? new NotAProofError(`${path}: ${error.message}`) : error;
	}
}

/**
 * Returns how many squarings one proof covers. A file may hold several proofs (its multiplicity), each for an equal
 * part of the test.
 */
function squaringsPerProof({ number, multiplicity }: ProofHeader): number {
	return Math.floor(number.n / multiplicity);
}

function squaringsAfterFolding(header: ProofHeader): number {
	return Math.ceil(squaringsPerProof(header) / 2 ** header.power);
}

function totalCost(header: ProofHeader): number {
	return header.multiplicity * (squaringsAfterFolding(header) + 2 * header.power * POWER_SQUARINGS);
}

async function verifyWithRetry(
	path: string,
	file: ProofFile,
	saves: VerificationSaves,
	context: VerifyContext,
): Promise<Outcome> {
	const { number, multiplicity } = file.header;
	const iterations = squaringsAfterFolding(file.header) * multiplicity;
	let transformLength = 0;

	// Keep no reference to the first attempt's squarer, so that its memory can be freed before a second attempt.
	const attemptWith = (squarer: Squarer): Promise<Outcome> => {
		transformLength = squarer.transformLength;
		return new Attempt(file, squarer, saves, context).run().finally(() => squarer.close());
	};

	const use = { iterations, pause: pauseUnlessAborted(context.signal), slots: POWER_SLOTS };
	const first = await (number.isMersenne
		? context.squarers.fastest(number.n, use).then(attemptWith)
		: attemptWith(new BigIntSquarer(number.modulus.toString(2).length, POWER_SLOTS, number.modulus)));
	if (first.refusal === null || transformLength === 0) return first;

	const second = await attemptWith(context.squarers.different(number.n, transformLength, POWER_SLOTS));
	if (second.refusal !== first.refusal) context.onWarning(`${path}: one run says ${first.refusal}, another does not`);
	return second;
}

/** One verification of the file, with one squarer. */
class Attempt {
	readonly #file: ProofFile;
	readonly #squarer: Squarer;
	readonly #saves: VerificationSaves;
	readonly #context: VerifyContext;
	#costSoFar = 0;
	#lastReportAt = 0;
	#roundOff = 0;

	constructor(file: ProofFile, squarer: Squarer, saves: VerificationSaves, context: VerifyContext) {
		this.#file = file;
		this.#squarer = squarer;
		this.#saves = saves;
		this.#context = context;
	}

	async run(): Promise<Outcome> {
		const file = this.#file;
		const squarer = this.#squarer;
		const { number, power, multiplicity } = file.header;

		const { signal, isOwn = false } = this.#context;
		const pause = pauseUnlessAborted(signal);
		let start = await startValue(file.header, squarer, pause);
		let final = withChecksum({ iteration: 0, shift: 0, residue: start });
		let refusal: string | null = null;
		for (let proof = 0; proof < multiplicity && refusal === null; proof++) {
			final = withChecksum({ ...final, residue: await file.residue(proof, 0) });
			const folded = await fold(
				{ file, proof, start, final: final.residue },
				squarer,
				this.#saves.nextFold(squarer.exponent),
				pause,
			);

			this.#costSoFar += 2 * power * POWER_SQUARINGS;
			if (!this.#isRoundOffSafe()) return INCONCLUSIVE;

			// Reject zero, which would satisfy any claim. A cheater could produce it with middle residues that are multiples
			// of the number's factors.
			if (isZero(folded.a)) return { ...NO_RESULT, refusal: "its middle residues lead to zero" };

			const reached = await this.#square(folded, squaringsAfterFolding(file.header));
			if (reached === undefined) return INCONCLUSIVE;

			if (!areCongruent(reached, folded.b, number, squarer)) {
				refusal = "the squarings do not lead from the start to the residue";
			}

			// This proof's final residue is the start value of the next proof in the file.
			start = final.residue;
		}

		const interpret = (skipsCheat: boolean): Promise<Outcome> =>
			fermatVerdict(file.header, final.residue, { squarer, pause, isOwn: skipsCheat });
		// Derive the prime/composite verdict twice to catch hardware errors, because the proof covers only the squarings.
		const expected = checksumOfResult(await interpret(true));
		const outcome = await interpret(isOwn);
		if (!this.#isRoundOffSafe()) return INCONCLUSIVE;
		if (checksumOfResult({ ...outcome, refusal: null }) !== expected || !isIntact(final)) return DAMAGED;

		return { ...outcome, refusal: refusal ?? outcome.refusal };
	}

	/**
	 * Squares the folded proof's start value `squarings` times, in short steps, from a save if there is one. Returns
	 * undefined after a rounding error.
	 */
	async #square(folded: Folded, squarings: number): Promise<Uint8Array | undefined> {
		const squarer = this.#squarer;
		const run = await this.#saves.nextRun(squarer, folded, squarings);
		this.#costSoFar += run.resumedAt;

		const resumedAt = run.resumedAt === 0 ? 0 : this.#costSoFar;
		const range = { exponent: squarer.exponent, from: run.resumedAt, to: squarings };
		for (const { done, count, msPerSquaring } of inSteps(range, (_, length) => squarer.square(length))) {
			this.#context.onSquarings(count);
			this.#costSoFar += count;
			if (!this.#isRoundOffSafe()) return undefined;

			this.#reportIfDue(resumedAt, msPerSquaring);
			await yieldToEventLoop();
			await run.onStep(done);
			this.#context.signal.throwIfAborted();
		}

		return squarer.readBytes();
	}

	#isRoundOffSafe(): boolean {
		this.#roundOff = Math.max(this.#roundOff, this.#squarer.takeRoundOff());
		// A round-off of NaN fails this comparison, and so counts as unsafe.
		return this.#roundOff <= ROUND_OFF_LIMIT;
	}

	#reportIfDue(resumedAt: number, msPerIteration: number): void {
		if (now() - this.#lastReportAt < PROGRESS_INTERVAL_MS) return;
		this.#lastReportAt = now();
		this.#context.onProgress({
			exponent: this.#squarer.exponent,
			kind: "verify",
			iteration: this.#costSoFar,
			iterations: totalCost(this.#file.header),
			resumedAt,
			msPerIteration,
			transformLength: this.#squarer.transformLength,
			roundOff: this.#roundOff,
			errors: 0,
		});
	}
}

/**
 * Returns the start value of the first proof, which is usually 3. For N = k * 2^n + c, the test squares base^k n times,
 * and the proofs cover all of these squarings except the first n mod multiplicity.
 */
async function startValue(
	{ number, base, multiplicity }: ProofHeader,
	squarer: Squarer,
	pause: Pause,
): Promise<Uint8Array> {
	await loadPower(squarer, BigInt(base), BigInt(number.k), pause);
	squarer.square(number.n % multiplicity);
	return squarer.readBytes();
}

/** One of the proofs in a file, with its start value and final residue. */
interface Part {
	readonly file: ProofFile;
	readonly proof: number;
	readonly start: Uint8Array;
	readonly final: Uint8Array;
}

/**
 * Reduces ("folds") one proof to the claim that a short run of squarings leads from A to B. Each middle residue takes
 * two steps, which update B and A, and a checkpoint can be written after either.
 */
async function fold(
	{ file, proof, start, final }: Part,
	squarer: Squarer,
	save: StageSave<Uint8Array>,
	pause: Pause,
): Promise<Folded> {
	const { power, hashSize } = file.header;
	const challenge = new Challenge(final, hashSize);
	const challenges: bigint[] = [];
	const stored = await save.read();

	// Ignore a save with a corrupt step count: the fold would read past the end of the file and reject the proof.
	const saved = (stored?.position[0] ?? 0) <= 2 * power ? stored : undefined;
	let [steps = 0] = saved?.position ?? [];
	let [a = start, b = final] = saved?.values ?? [];
	let middle: Uint8Array = new Uint8Array();
	await save.runSteps(
		() => ({ position: [steps], values: [a, b] }),
		async () => {
			const level = Math.floor(steps / 2);
			if (level === power) return false;

			while (challenges.length <= level) {
				middle = await file.residue(proof, challenges.length + 1);
				challenges.push(challenge.next(middle));
			}

			if (steps % 2 === 0) {
				// Update the claim's end with the middle M and the challenge h: B := M^h B.
				await loadPower(squarer, middle, challenges[level]!, pause);
				multiplyBy(squarer, b);
				// An odd number of squarings cannot be halved, so the claim is first extended by one, which squares B.
				if (Math.ceil(squaringsPerProof(file.header) / 2 ** level) % 2 === 1) multiplyBy(squarer, b);
				b = squarer.readBytes();
			} else {
				// Update the claim's start with the middle M and the challenge h: A := A^h M.
				await loadPower(squarer, a, challenges[level]!, pause);
				multiplyBy(squarer, middle);
				a = squarer.readBytes();
			}

			steps++;
			return true;
		},
	);
	return foldedFrom(a, b, steps, save);
}

/**
 * Builds the result of fold(). It is a separate function so that the closure does not keep fold()'s variables in
 * memory.
 */
function foldedFrom(a: Uint8Array, b: Uint8Array, steps: number, save: StageSave<Uint8Array>): Folded {
	return { a, b, save: () => save.write({ position: [steps], values: [a, b] }) };
}

async function md5Of(path: string): Promise<string> {
	const hash = createHash("md5");
	await pipeline(createReadStream(path), hash).catch((error: unknown) => rethrowExplained(error, path));
	return hash.digest("hex");
}
