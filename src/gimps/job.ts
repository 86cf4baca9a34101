// Does the work that one line of worktodo.txt asks for (an assignment), and records its results in the folder. The
// workers in workers.ts call runJob().
//
// A line asks for a search for factors (TF, which is trial factoring, or P-1), for a certificate (Cert: the squarings
// that verify another user's proof), or for a primality test. A factor makes a test unnecessary, so any factoring that
// the line still calls for is done before the test. If a test finds a prime, the result is written at once, and the
// folder lists the line as `unconfirmed`. A later job confirms the prime with a second run.
import {
	EngineError,
	type FactorProgress,
	type FactorResult,
	type FactorSearch,
	type ProofOptions,
	type TestResult,
	type WorkOptions,
} from "../engine/engine.ts";
import { hasPrime95Save } from "../engine/prime95-import.ts";
import type { PipelineEngine } from "../pipeline/pipeline.ts";
import { type Assignment, type Bounds, serverId, type TestAssignment } from "./assignment.ts";
import { findStartValue } from "./folder-checks.ts";
import {
	gimpsCertificate,
	gimpsFactorResult,
	gimpsResult,
	type GimpsResult,
	type GimpsResultOptions,
} from "./result.ts";
import type { RecordOptions, WorkFolder } from "./work-folder.ts";
import { checkFences } from "../platform/write-fence.ts";

/**
 * The B1 bound for a P-1 assignment that is not worth running with any bounds. GIMPS's server still expects a result,
 * and a small bound produces one quickly.
 */
const MIN_B1 = 100;

export interface JobDependencies {
	readonly engine: Pick<PipelineEngine, "pipeline" | "test" | "factor" | "certify" | "resumableKinds" | "savedTests">;
	readonly folder: WorkFolder;
	readonly credit: Pick<GimpsResultOptions, "user" | "computer">;
	/** Returns the options for generating a proof of this PRP test, or undefined. Calls `onWait` if the disk is full. */
	readonly proofFor: (
		test: TestAssignment,
		signal?: AbortSignal,
		onWait?: () => void,
	) => Promise<ProofOptions | undefined>;
	/** If set, an unfinished test is imported from Prime95 only if this program can also complete the test's proof. */
	readonly needsProofs?: boolean;
	/** Warns if this machine has too little memory or disk space for a test. */
	readonly checkRequirements?: (exponent: number) => Promise<void>;
	readonly log: (line: string) => void;
}

export type EngineRequest<T> = (options: WorkOptions<FactorProgress>) => Promise<T>;

interface Job extends JobDependencies {
	readonly assignment: Assignment;
	/**
	 * Runs a request to the engine. All computations go through this function, so that the worker can pause and stop
	 * them.
	 */
	readonly compute: <T>(request: EngineRequest<T>) => Promise<T>;
	/** Called once for each result: after it is recorded, or earlier if the disk is full or recording fails. */
	readonly onResult: (result: GimpsResult) => void;
}

/** Runs one assignment to completion, even if its line is deleted from worktodo.txt meanwhile. */
export async function runJob(job: Job): Promise<void> {
	const { assignment, engine, folder, credit, log } = job;
	const { exponent } = assignment;
	if (assignment.type === "test" && folder.unconfirmed.includes(assignment)) return confirmPrime(job, assignment);
	if (folder.isRecorded(assignment)) {
		log(`${nameOf(assignment)}: its result is already in results.json.txt; removing the line`);
		return record(job, null);
	}

	switch (assignment.type) {
		case "test":
			return factorAndTest(job, assignment);
		case "Cert": {
			const request = { exponent, squarings: assignment.squarings, file: findStartValue(folder.path, assignment).file };
			return record(job, gimpsCertificate(await job.compute((options) => engine.certify(request, options)), credit));
		}
		case "TF": {
			const { from, to } = assignment;
			const result = await factor(job, { method: "TF", from, ...(to === undefined ? {} : { bits: to }) });
			if (result.method !== "TF" || result.bits > from) return record(job, gimpsFactorResult(result, credit));
			// No trial factoring was worthwhile, so remove the line without writing a result, as Prime95 does.
			log(
				`M${exponent}: trial factoring above 2^${from} would cost more than it saves; removing the line without a result`,
			);
			return record(job, null);
		}
		case "P-1": {
			const { bound } = assignment;
			let result = await factor(
				job,
				"b1" in bound ? withBounds(bound) : withBestBounds(bound.tfBits, bound.testsSaved),
			);
			if (wasSkipped(result)) result = await factor(job, { method: "P-1", b1: MIN_B1 });
			return record(job, gimpsFactorResult(result, credit));
		}
	}
}

export function nameOf({ keyword, exponent }: Assignment): string {
	return `${keyword} of M${exponent}`;
}

async function factorAndTest(job: Job, assignment: TestAssignment): Promise<void> {
	const { exponent, kind } = assignment;
	const hasSaveFile = (): boolean => job.engine.resumableKinds(exponent).includes(kind);
	if (!hasSaveFile()) await job.folder.importPrime95Test(exponent, kind, job.needsProofs);

	// Skip the search for factors if the primality test is already in progress.
	const isBegun = hasSaveFile();
	checkFences(job.folder.path);
	if (!isBegun && (await findFactor(job, assignment))) return;

	const result = await test(job, assignment, { confirm: false });
	const isUnconfirmed = "isUnconfirmed" in result;
	await record(job, gimpsResult(result, job.credit), { isUnconfirmed });

	if (isUnconfirmed) {
		job.log(
			`M${exponent} is prime according to its first run; the result has been saved and will be checked by a second run`,
		);
	}
}

/**
 * Continues trial factoring above 2^tfBits, if given, and then tries P-1 unless testsSaved is 0. Returns whether a
 * factor was found.
 */
async function findFactor(job: Job, { tfBits, testsSaved, bounds }: TestAssignment): Promise<boolean> {
	/**
	 * Records the result of a search for factors. If none was found, the line in worktodo.txt is updated with the work
	 * done, so that a later process does not repeat it.
	 */
	const recordSearch = (result: FactorResult, done: RecordOptions["factoringDone"]): Promise<void> =>
		record(job, gimpsFactorResult(result, job.credit), { factoringDone: result.factor === null ? done : undefined });
	if (tfBits !== undefined) {
		// Check memory and disk space now. The engine would warn only after trial factoring, which can take weeks.
		await job.checkRequirements?.(job.assignment.exponent);
		const trial = await factor(job, { method: "TF", from: tfBits });
		const hasAdvanced = trial.method === "TF" && trial.bits > tfBits;
		if (hasAdvanced) tfBits = trial.bits;
		if (hasAdvanced || trial.factor !== null) await recordSearch(trial, { tfBits, testsSaved });
		if (trial.factor !== null) return true;
	}

	if (testsSaved === 0) return false;
	const result = await factor(job, bounds === undefined ? withBestBounds(tfBits ?? 0, testsSaved) : withBounds(bounds));
	if (wasSkipped(result)) return false;

	await recordSearch(result, { tfBits, testsSaved: 0 });
	return result.factor !== null;
}

async function confirmPrime(job: Job, assignment: TestAssignment): Promise<void> {
	const result = await test(job, assignment, { confirm: true });
	const outcome = result.prime
		? "prime, confirmed by a second run"
		: "not prime: its first run was wrong, and the correct result follows";
	job.log(`M${assignment.exponent} is ${outcome}`);
	if (!result.prime) await record(job, gimpsResult(result, job.credit));
	await job.folder.markConfirmed(assignment);
}

function test(job: Job, assignment: TestAssignment, { confirm }: { readonly confirm: boolean }): Promise<TestResult> {
	const { exponent, kind, knownFactors } = assignment;
	return job.compute(async (options) => {
		let proof: ProofOptions | undefined;
		let isImported = false;
		const planProof = async (_minPower = 0, onWait?: () => void): Promise<ProofOptions | undefined> => {
			const planned = kind === "PRP" && !confirm ? await job.proofFor(assignment, options.signal, onWait) : undefined;
			// A test from Prime95 is never repeated for its proof. The import has checked what the user needs.
			isImported = planned !== undefined && hasPrime95Save(job.folder.path, exponent);
			proof = planned && isImported ? { ...planned, minPower: 0 } : planned;
			return proof;
		};

		const isForCards = job.engine.pipeline?.isForCards(exponent) === true;
		if (!isForCards) await planProof();
		const plan = isForCards ? { planProof, isConfirmation: confirm } : proof && { proof };
		const result = await job.engine.test(exponent, {
			kind,
			knownFactors,
			factorFirst: false,
			confirm,
			...plan,
			...options,
		});

		// A prime is reported in any case.
		if (proof === undefined || isImported || result.prime || "proof" in result) return result;
		throw new EngineError(`M${exponent}: its result is withheld until its proof can be written to ${proof.file}`);
	});
}

function factor({ compute, engine, assignment }: Job, search: FactorSearch): Promise<FactorResult> {
	const isBeforeTest = assignment.type === "test";
	return compute((options) => engine.factor(assignment.exponent, search, { ...options, isBeforeTest }));
}

/** Writes the job's result to the work folder. If `result` is null, it only removes the line from worktodo.txt. */
async function record(
	{ assignment, folder, onResult }: Job,
	result: GimpsResult | null,
	options: RecordOptions = {},
): Promise<void> {
	const withId: GimpsResult | null = result && { ...result, aid: serverId(assignment) };
	let isReported = false;
	const reportOnce = (written = withId): void => {
		if (!isReported && written !== null) onResult(written);
		isReported = true;
	};
	const recorded = folder.record(assignment, withId, { ...options, onWait: reportOnce });
	await recorded.then(reportOnce).finally(reportOnce);
}

/** Lets the engine choose the bounds of P-1. They are higher if a factor would save more tests. */
function withBestBounds(factoredBits: number, testsSaved: number): FactorSearch {
	return { method: "P-1", b1: "auto", factoredBits, testsSaved };
}

function withBounds({ b1, b2 }: Bounds): FactorSearch {
	return { method: "P-1", b1, b2: b2 === 0 ? "auto" : b2 };
}

/** Whether the engine skipped P-1 because no bounds would pay off, which it reports as a B1 of 0. */
function wasSkipped(result: FactorResult): boolean {
	return result.method === "P-1" && result.b1 === 0;
}
