// An in-memory Engine for the tests of other folders, without processes or a clock. A request ends
// at once, or when the test resolves it.
import { readFileSync } from "node:fs";
import {
	type Certificate,
	type CertificateRequest,
	EngineError,
	type FactorProgress,
	type FactorResult,
	type FactorSearch,
	type OverallProgress,
	type Engine,
	type ProofVerdict,
	type WorkOptions,
	type TestKind,
	type TestOptions,
	type TestProgress,
	type TestResult,
} from "../../src/engine/engine.ts";
import { certificateHash, littleEndian } from "./proof/reference-proof.ts";
import { powerResidue } from "./reference.ts";

type Result = TestResult | FactorResult | Certificate;

export interface FakeEngineOptions {
	/** Default 2. */
	readonly parallel?: number;
	/**
	 * Default false: each test waits for finish() or fail(). If true, each request finishes in a
	 * microtask after its start.
	 */
	readonly automatic?: boolean;
	readonly secondsPerTest?: number;
}

interface Job {
	readonly exponent: number;
	readonly options: TestOptions;
	/** Resolves the request, by default with the correct result. */
	readonly finish: (result?: Result) => void;
	readonly reject: (reason: unknown) => void;
	readonly onAbort: () => void;
}

export class FakeEngine implements Engine {
	readonly parallel: number;
	readonly #options: FakeEngineOptions;
	readonly #waiting: Job[] = [];
	readonly #running = new Map<number, Job>();
	#squarings = 0;
	#closed = false;

	constructor(options: FakeEngineOptions = {}) {
		this.#options = options;
		this.parallel = options.parallel ?? 2;
	}

	/** Exponents under test, in the order of their start. */
	get running(): readonly number[] {
		return [...this.#running.keys()];
	}

	get waiting(): readonly number[] {
		return this.#waiting.map((job) => job.exponent);
	}

	test(exponent: number, options: TestOptions = {}): Promise<TestResult> {
		return this.#submit(exponent, options, exponent - 2, () => lucasLehmer(exponent, options));
	}

	factor(exponent: number, search: FactorSearch, { signal }: WorkOptions<FactorProgress> = {}): Promise<FactorResult> {
		return this.#submit(exponent, signal === undefined ? {} : { signal }, 0, () => smallestFactor(exponent, search));
	}

	async factorBeforeTest(exponent: number): ReturnType<Engine["factorBeforeTest"]> {
		const { factor, seconds } = await this.factor(exponent, { method: "TF" });
		return factor === null ? undefined : { exponent, prime: false, factor, seconds };
	}

	certify(request: CertificateRequest, { signal }: WorkOptions = {}): Promise<Certificate> {
		return this.#submit(request.exponent, signal === undefined ? {} : { signal }, request.squarings, () =>
			certificate(request),
		);
	}

	verifyProof(file: string): Promise<ProofVerdict> {
		return Promise.reject(new EngineError(`${file}: proofs are not read here`));
	}

	/** Finishes the running request for this exponent, by default with the correct result. */
	finish(exponent: number, result?: Result): void {
		const job = this.#job(exponent);
		this.#end(job, () => job.finish(result));
	}

	fail(exponent: number, reason: string): void {
		const job = this.#job(exponent);
		this.#end(job, () => job.reject(new EngineError(reason)));
	}

	progress(exponent: number, progress: Partial<TestProgress>): void {
		const { options } = this.#job(exponent);
		const start = {
			exponent,
			kind: options.kind ?? "LL",
			iteration: 0,
			iterations: exponent - 2,
			msPerIteration: 1,
		} as const;
		options.onProgress?.({ ...start, roundOff: 0, transformLength: 0, errors: 0, resumedAt: 0, ...progress });
	}

	overall(progress: OverallProgress): void {
		this.#job(progress.exponent).options.onOverall?.(progress);
	}

	savedTests(): Promise<[]> {
		return Promise.resolve([]);
	}

	resumableKinds(): readonly TestKind[] {
		return [];
	}

	removeSupersededSaves(): Promise<void> {
		return Promise.resolve();
	}

	forgetFinishedTests(): Promise<void> {
		return Promise.resolve();
	}

	estimateSeconds(): number {
		return this.#options.secondsPerTest ?? 1;
	}

	notes(): string[] {
		return [];
	}

	cpuSeconds(): number {
		return 0;
	}

	squarings(): number {
		return this.#squarings;
	}

	close(): Promise<void> {
		this.#closed = true;
		for (const job of [...this.#waiting, ...this.#running.values()]) {
			this.#end(job, () => job.reject(new EngineError("the engine was closed")));
		}
		return Promise.resolve();
	}

	#submit<JobResult extends Result>(
		exponent: number,
		options: TestOptions,
		squarings: number,
		computeResult: () => JobResult,
	): Promise<JobResult> {
		if (this.#closed) return Promise.reject(new EngineError("the engine is closed"));
		if (options.signal?.aborted) return Promise.reject(options.signal.reason);

		const { promise, resolve, reject } = Promise.withResolvers<JobResult>();
		const job: Job = {
			exponent,
			options,
			finish: (result) => {
				this.#squarings += squarings;
				resolve(result === undefined ? computeResult() : (result as JobResult));
			},
			reject,
			onAbort: () => this.#end(job, () => reject(options.signal?.reason)),
		};
		options.signal?.addEventListener("abort", job.onAbort, { once: true });
		this.#waiting.push(job);
		this.#start();
		return promise;
	}

	#job(exponent: number): Job {
		const job = this.#running.get(exponent);
		if (job === undefined) throw new Error(`M${exponent} is not under test`);
		return job;
	}

	#start(): void {
		while (this.#running.size < this.parallel) {
			const job = this.#waiting.shift();
			if (job === undefined) return;
			this.#running.set(job.exponent, job);
			if (this.#options.automatic) {
				queueMicrotask(() => this.#running.get(job.exponent) === job && this.finish(job.exponent));
			}
		}
	}

	#end(job: Job, settle: () => void): void {
		job.options.signal?.removeEventListener("abort", job.onAbort);
		const at = this.#waiting.indexOf(job);
		if (at >= 0) this.#waiting.splice(at, 1);
		if (this.#running.get(job.exponent) === job) this.#running.delete(job.exponent);
		settle();
		if (!this.#closed) this.#start();
	}
}

function lucasLehmer(exponent: number, options: TestOptions): TestResult {
	const modulus = (1n << BigInt(exponent)) - 1n;
	let s = 4n % modulus;
	for (let i = 0; i < exponent - 2; i++) s = (s * s + modulus - 2n) % modulus;
	return {
		exponent,
		kind: options.kind ?? "LL",
		prime: s === 0n,
		res64: BigInt.asUintN(64, s).toString(16).toUpperCase().padStart(16, "0"),
		iterations: exponent - 2,
		shift: 0,
		transformLength: 0,
		roundOff: 0,
		errors: 0,
		seconds: 0,
	};
}

/**
 * Searches below 2^bits (default: 2^20), but at most up to the square root. A request for P-1 does
 * the same, and its bounds have no effect.
 */
function smallestFactor(exponent: number, search: FactorSearch): FactorResult {
	const bits = Math.min(exponent / 2, search.method === "TF" ? (search.bits ?? 20) : 20);
	let factor: string | null = null;
	for (let q = 2 * exponent + 1; factor === null && q < 2 ** bits; q += 2 * exponent) {
		if (((1n << BigInt(exponent)) - 1n) % BigInt(q) === 0n) factor = String(q);
	}

	const outcome = { exponent, factor, seconds: 0 };
	if (search.method === "TF") return { method: "TF", from: search.from ?? Math.log2(2 * exponent), bits, ...outcome };

	return {
		method: "P-1",
		...(search.b1 === "auto"
			? { b1: 100, b2: 0 }
			: { b1: search.b1, b2: typeof search.b2 === "number" ? search.b2 : 0 }),
		transformLength: 0,
		...outcome,
	};
}

function certificate({ exponent, squarings, file }: CertificateRequest): Certificate {
	const bytes = readFileSync(file);
	const start = BigInt(`0x${Buffer.from(bytes.toReversed()).toString("hex")}`);
	const end = littleEndian(powerResidue(exponent, squarings, start), bytes.length);
	return {
		exponent,
		squarings,
		sha3: certificateHash(end),
		shift: 0,
		transformLength: 0,
		roundOff: 0,
		errors: 0,
		seconds: 0,
	};
}
