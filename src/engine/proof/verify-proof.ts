// Verifies a proof file in version 2 of GIMPS's format, and derives from it whether the number is a
// probable prime. The method is Pietrzak's (K. Pietrzak, Simple verifiable delay functions, 2018).
//
// The file claims that T squarings modulo a number N lead from a start value A to the final
// "residue" B. It supplies the value M in the middle. With a pseudo-random challenge h, the two
// halves "fold" into one claim of half the length: T / 2 squarings lead from A^h M to M^h B. After
// `power` folds, the remaining squarings are simply done. With the usual challenges of 64 bits, a
// false proof passes with a probability of about 2^-64, except for the cheat described at
// rootsExponent(). A failure could also be an error of this machine, so a proof that fails with the
// floating-point transform gets a second attempt, with a longer transform if there is one.
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { EngineError, type ProofVerdict } from "../engine.ts";
import { now } from "../host/machine.ts";
import { type Pause, pauseUnlessAborted, yieldToEventLoop } from "../host/thread-task.ts";
import { primesUpTo } from "../integers/primes.ts";
import { bigIntToBytes, bytesToBigInt } from "../integers/residue-bytes.ts";
import { res64 } from "../sequence/sequence.ts";
import { PROGRESS_INTERVAL_MS, type WorkContext } from "../sequence/sequence-run.ts";
import { BigIntSquarer } from "../squaring/bigint-squarer.ts";
import { type Digits, ROUND_OFF_LIMIT, type Squarer } from "../squaring/squarer.ts";
import { loadPower, POWER_SLOTS } from "./powers.ts";
import { Challenge, openProof, PROOF_VERSION, type ProofFile, type ProofHeader } from "./proof-file.ts";
import { InvalidProofError, type ProvedNumber } from "./proved-number.ts";
import { type SaveContext, VerificationSaves } from "./verification-saves.ts";

interface VerifyContext extends Omit<WorkContext, "dataDir" | "saveIntervalMs">, SaveContext {
	/**
	 * Set for a proof that this process has just built. It need not be checked for the cheat
	 * described at rootsExponent().
	 */
	readonly isOwn?: boolean;
}

/**
 * The approximate cost in squarings of raising a residue to a challenge. It is used for progress
 * reports.
 */
const POWER_SQUARINGS = 90;
/**
 * There is a pause whenever this many bits have been squared in total, which typically takes less
 * than a tenth of a second.
 */
const STEP_BITS = 5e8;

/** What the final residue says about the number, and why the proof is invalid, if it is. */
type Outcome = Pick<ProofVerdict, "prime" | "res64" | "residueType" | "refusal">;

const NO_RESULT = { prime: false, res64: "0".repeat(16), residueType: 3 } as const;
/** The outcome if the rounding error was so large that the arithmetic may have been wrong. */
const INCONCLUSIVE: Outcome = { ...NO_RESULT, refusal: "the round-off is too large to check it here" };

/**
 * Rejects with the signal's reason when aborted and saved, and with EngineError if the file is not
 * a proof that can be verified here.
 */
export async function verifyProof(path: string, context: VerifyContext): Promise<ProofVerdict> {
	try {
		await using file = await openProof(path);
		const started = now();
		const { number, power, multiplicity, base, hashSize } = file.header;
		// This finds invalid residues before memory is allocated for the arithmetic.
		for (let proof = 0; proof < multiplicity; proof++) for (let i = 0; i <= power; i++) await file.residue(proof, i);
		const saves = new VerificationSaves(number.text, context);
		const outcome = await verifyWithRetry(path, file, saves, context);
		await saves.remove();
		if (outcome === INCONCLUSIVE) throw new EngineError(`${path}: ${outcome.refusal}`);
		const proof = { version: PROOF_VERSION, power, hashSize, md5: await md5Of(path), file: path };
		const cost = { squarings: totalCost(file.header), seconds: (now() - started) / 1000 };
		return { number: number.text, exponent: number.n, base, proof, multiplicity, ...outcome, ...cost };
	} catch (error) {
		throw error instanceof InvalidProofError ? new EngineError(`${path}: ${error.message}`) : error;
	}
}

/** A file may hold several proofs (its multiplicity), each for an equal part of the test. */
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
	const squarer = number.isMersenne
		? await context.squarers.fastest(number.n, {
				iterations,
				pause: pauseUnlessAborted(context.signal),
				slots: POWER_SLOTS,
			})
		: new BigIntSquarer(number.modulus.toString(2).length, POWER_SLOTS, number.modulus);
	const first = await verifyOnce(file, squarer, saves, context).finally(() => squarer.close());
	if (first.refusal === null || squarer.transformLength === 0) return first;
	const longer = context.squarers.different(number.n, squarer.transformLength, POWER_SLOTS);
	const second = await verifyOnce(file, longer, saves, context).finally(() => longer.close());
	if (second.refusal !== first.refusal) context.onWarning(`${path}: one run says ${first.refusal}, another does not`);
	return second;
}

async function verifyOnce(
	file: ProofFile,
	squarer: Squarer,
	saves: VerificationSaves,
	context: VerifyContext,
): Promise<Outcome> {
	const { number, power, multiplicity, base } = file.header;
	const { exponent, transformLength } = squarer;
	const pause = pauseUnlessAborted(context.signal);
	const step = Math.max(1, Math.floor(STEP_BITS / exponent));
	const progress = {
		exponent,
		kind: "verify",
		iterations: totalCost(file.header),
		transformLength,
		errors: 0,
	} as const;
	let costSoFar = 0;
	let lastReportAt = 0;
	let roundOff = 0;
	const isRoundOffSafe = (): boolean => {
		roundOff = Math.max(roundOff, squarer.takeRoundOff());
		// NaN fails this comparison too.
		return roundOff <= ROUND_OFF_LIMIT;
	};

	// For N = k * 2^n + c, the test squares base^k n times. The proofs cover all of these squarings
	// except the first n mod multiplicity.
	await loadPower(squarer, squarer.digitsOf(BigInt(base)), BigInt(number.k), pause);
	squarer.square(number.n % multiplicity);
	let residue = squarer.read();
	let refusal: string | null = null;
	for (let proof = 0; proof < multiplicity && refusal === null; proof++) {
		const { a, b } = await fold(file, proof, residue, squarer, pause);
		costSoFar += 2 * power * POWER_SQUARINGS;
		if (!isRoundOffSafe()) return INCONCLUSIVE;
		// Zero would satisfy any claim. A cheater could reach it with middles that are multiples of N's
		// factors.
		if (a === 0n) return { ...NO_RESULT, refusal: "its middle residues lead to zero" };
		const squarings = squaringsAfterFolding(file.header);
		const run = await saves.begin(squarer, a, squarings);
		costSoFar += run.resumedAt;
		const resumedAt = run.resumedAt === 0 ? 0 : costSoFar;
		for (let left = squarings - run.resumedAt; left > 0; left -= step) {
			const count = Math.min(step, left);
			const before = now();
			squarer.square(count);
			context.onSquarings(count);
			costSoFar += count;
			if (!isRoundOffSafe()) return INCONCLUSIVE;
			if (now() - lastReportAt >= PROGRESS_INTERVAL_MS) {
				lastReportAt = now();
				context.onProgress({
					...progress,
					resumedAt,
					iteration: costSoFar,
					msPerIteration: (lastReportAt - before) / count,
					roundOff,
				});
			}
			await yieldToEventLoop();
			await run.onStep(squarings - left + count);
			context.signal.throwIfAborted();
		}
		if (!areCongruent(squarer.read(), b, number)) refusal = "the squarings do not lead from the start to the residue";
		residue = bytesToBigInt(await file.residue(proof, 0));
	}
	const outcome = await evaluate(file.header, residue, squarer, context);
	return isRoundOffSafe() ? { ...outcome, refusal: refusal ?? outcome.refusal } : INCONCLUSIVE;
}

/** Folds one proof of the file, and returns the A and B of the short claim that remains. */
async function fold(
	file: ProofFile,
	proof: number,
	start: bigint,
	squarer: Squarer,
	pause: Pause,
): Promise<{ a: bigint; b: bigint }> {
	const final = await file.residue(proof, 0);
	const challenge = new Challenge(final, file.header.hashSize);
	let a = squarer.digitsOf(start);
	let b = squarer.digitsOf(final);
	let squarings = squaringsPerProof(file.header);
	for (let i = 1; i <= file.header.power; i++) {
		const bytes = await file.residue(proof, i);
		const middle = squarer.digitsOf(bytes);
		const h = challenge.next(bytes);
		await loadPower(squarer, middle, h, pause);
		squarer.multiply(b);
		// An odd number of squarings cannot be halved, so the claim is first extended by one, which
		// squares B.
		if (squarings % 2 === 1) squarer.multiply(b);
		b = squarer.save();
		await loadPower(squarer, a, h, pause);
		squarer.multiply(middle);
		a = squarer.save();
		squarings = Math.ceil(squarings / 2);
	}
	const toBigInt = (digits: Digits): bigint => {
		squarer.restore(digits);
		return squarer.read();
	};
	return { a: toBigInt(a), b: toBigInt(b) };
}

/**
 * Applies Fermat's test to the final residue, which for N = k * 2^n + c is base^(N - c). Let f be
 * the product of the known factors, and N' = N / f the number under test. If N' is prime, base^N' =
 * base modulo N', and so final * base^c = base^f.
 */
async function evaluate(
	{ number, base }: ProofHeader,
	final: bigint,
	squarer: Squarer,
	context: VerifyContext,
): Promise<Outcome> {
	const pause = pauseUnlessAborted(context.signal);
	const powerOf = async (value: bigint, exponent: bigint): Promise<bigint> => {
		await loadPower(squarer, squarer.digitsOf(value), exponent, pause);
		return squarer.read();
	};
	// Both sides are divided by the smaller power of the base, so that no exponent is negative.
	const difference = number.factors - BigInt(number.c);
	const right = await powerOf(BigInt(base), difference > 0n ? difference : 0n);
	await loadPower(squarer, squarer.digitsOf(BigInt(base)), difference < 0n ? -difference : 0n, pause);
	squarer.multiply(squarer.digitsOf(final));
	const left = squarer.read();
	const prime = areCongruent(left, right, number);
	const claim = { prime, ...reportedResidue(number, base, final) };
	if (prime || context.isOwn) return { ...claim, refusal: null };
	const roots = rootsExponent(number);
	const hidesPrime = areCongruent(await powerOf(left, roots), await powerOf(right, roots), number);
	return { ...claim, refusal: hidesPrime ? "its residue is that of a prime, hidden by a root of unity" : null };
}

async function md5Of(path: string): Promise<string> {
	const hash = createHash("md5");
	for await (const chunk of createReadStream(path)) hash.update(chunk);
	return hash.digest("hex");
}

/** Whether x = y modulo N / f, where f is the product of the known factors. */
function areCongruent(x: bigint, y: bigint, { factors, modulus }: Pick<ProvedNumber, "factors" | "modulus">): boolean {
	return x === y || (factors > 1n && ((x - y) * factors) % modulus === 0n);
}

/**
 * The residue as GIMPS reports it. For c = 1 or -1 that is base^(N - 1): type 1, or 5 with known
 * factors. Otherwise it is `final`: type 3.
 */
function reportedResidue(
	{ c, factors, modulus }: ProvedNumber,
	base: number,
	final: bigint,
): Pick<Outcome, "res64" | "residueType"> {
	const residueType = factors === 1n ? 1 : 5;
	const res64Of = (residue: bigint): string => res64(bigIntToBytes(BigInt.asUintN(64, residue), 8));
	if (c === 1) return { res64: res64Of(final), residueType };
	if (c !== -1) return { res64: res64Of(final), residueType: 3 };
	const divisor = BigInt(base) ** 2n;
	// Divides by base^2 modulo N, by choosing t so that final + t * N is divisible by it.
	const t = ((divisor - (final % divisor)) * modularInverse(modulus % divisor, divisor)) % divisor;
	return { res64: res64Of(((final + t * modulus) / divisor) % modulus), residueType };
}

/** The x with value * x = 1 modulo `modulus`, by the extended Euclidean algorithm. */
function modularInverse(value: bigint, modulus: bigint): bigint {
	if (value === 0n) throw new InvalidProofError("its base has a factor of its number");
	return value === 1n ? 1n : (1n + modulus * (value - modularInverse(modulus % value, value))) / value;
}

/**
 * With a larger prime, the cheat below takes more than this many attempts on average. The limit
 * must be below 2^26 for smallPowerOfTwo().
 */
const MAX_ROOT_PRIME = 2 ** 20;
const MAX_PRIME_POWER = 2n ** 64n;

/**
 * A cheater could make a prime look composite by multiplying the final residue by a "root of
 * unity", a number z with z^r = 1. The proof would still pass with probability 1 / r. If the number
 * under test N' is prime, the least such r divides N' - 1. This returns the product of the highest
 * powers of small primes that divide N' - 1, so raising a residue to it removes any z with a small
 * r.
 */
function rootsExponent(number: ProvedNumber): bigint {
	const { k, n, c, factors } = number;
	let product = 1n;
	for (const prime of primesUpTo(MAX_ROOT_PRIME)) {
		const factor = BigInt(prime);
		// If the prime divides N' - 1, it also divides N - f, where f = N / N'. That is quick to test,
		// and excludes most primes.
		if (((k % prime) * smallPowerOfTwo(n, prime) + c - Number(factors % factor)) % prime !== 0) continue;
		for (let power = factor; power < MAX_PRIME_POWER && number.modulo(power * factors) === factors; power *= factor)
			product *= factor;
	}
	return product;
}

/** 2^n modulo a prime below 2^26. */
function smallPowerOfTwo(n: number, prime: number): number {
	if (n < 50) return 2 ** n % prime;
	const root = smallPowerOfTwo(Math.floor(n / 2), prime);
	return (root * root * (n % 2 === 0 ? 1 : 2)) % prime;
}
