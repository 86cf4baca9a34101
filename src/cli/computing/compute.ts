// The commands that run one computation on the engine: test (is 2^p - 1 prime?), factor (search for a factor), verify
// (check the proof that a PRP test was done correctly), and certify (do the squarings that GIMPS's server needs to
// verify such a proof). Each prints its result as a GIMPS JSON line on stdout, and progress on stderr. All but verify
// write save files, from which the same command resumes after an interruption.
import { plainExponent } from "../../common/parsers.ts";
import { statSync } from "node:fs";
import { join } from "node:path";
import type { Argv } from "yargs";
import { chooseDataDir, type DataDirChoice } from "../../control/host-folder.ts";
import { SHARED_OPTIONS } from "../../options/options.ts";
import { type Config, optionGroup, UsageError } from "../../options/reading.ts";
import { integer, path } from "../../options/values.ts";
import type {
	Engine,
	FactorProgress,
	FactorResult,
	FactorSearch,
	KernelReport,
	OnWarning,
	ProofOptions,
	ProofVerdict,
	TestResult,
	WorkOptions,
} from "../../engine/engine.ts";
import { cardName } from "../../engine/card-choice.ts";
import { defaultPower } from "../../engine/proof-power.ts";
import { hasBegun, hasBegunProof, hasBegunVerification, hasSave } from "../../engine/saved-work.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { remoteHolder } from "../../storage/folder-lease.ts";
import * as limits from "../../engine/limits.ts";
import {
	gimpsCertificate,
	gimpsFactorResult,
	gimpsProofVerdict,
	gimpsResult,
	type GimpsResult,
	wholeBits,
} from "../../gimps/result.ts";
import { duration } from "../terminal/format.ts";
import { defineCommand, switchOption, withFile } from "../command.ts";
import { progressLine } from "../terminal/progress.ts";
import { deviceOptions, GPU_OPTION } from "./gpu-option.ts";
import { type TaskOptions, withEngine } from "./with-engine.ts";
import { chooseProof, PROOF_OPTIONS } from "./proof-choice.ts";

const DATA_DIR_OPTION = { ...SHARED_OPTIONS["data-dir"], help: "folder for save files" };

const JSON_OPTION = switchOption("print only the result, as one JSON line");

/**
 * Runs a task and prints its result. `json` suppresses all other output. `subject` names the task in messages, such as
 * "M11213". Returns undefined if interrupted.
 */
async function runTask<Result>(
	{ json, subject, ...settings }: TaskOptions & { readonly json: boolean; readonly subject: string },
	task: (engine: Engine, options: WorkOptions<FactorProgress>) => Promise<Result>,
	report: (result: Result) => readonly [sentence: string, line: GimpsResult],
): Promise<Result | undefined> {
	const progress = json ? undefined : progressLine({ stream: process.stderr });
	const onLog: OnWarning = (line, kind) => {
		if (progress !== undefined) progress.log(line);
		// Even --json must not hide that a run will be slower than the user expects.
		else if (kind === "off-card" || kind === "other-format") process.stderr.write(`${line}\n`);
	};
	const onReady = ({ card, kernels }: KernelReport): void => {
		if (card !== undefined) progress?.log(`${subject}: using ${cardName(card)} with ${kernels[0]}`);
	};

	const result = await withEngine({ ...settings, onLog, onReady }, (engine, signal) =>
		task(engine, { signal, onProgress: progress?.show, onStep: progress?.show }),
	);
	if (result === undefined) {
		progress?.log(`${subject}: interrupted; run the same command to resume from the last save, if there is one`);
		return undefined;
	}

	const [sentence, line] = report(result);
	progress?.log(sentence);
	process.stdout.write(`${JSON.stringify(line)}\n`);
	return result;
}

/**
 * The data folder for a task, given a check for its save files. That is this machine's host folder if the saves are
 * there, or if the task is new and another machine has locked the shared folder.
 */
function dataDirOfTask(choice: DataDirChoice, hasSaves: (dataDir: string) => boolean): string {
	const shared = choice["data-dir"];
	return chooseDataDir(choice, (own) => hasSaves(own) || (!hasSaves(shared) && remoteHolder(shared) !== undefined));
}

function withExponent(yargs: Argv) {
	return yargs
		.option("json", JSON_OPTION)
		.positional("exponent", { type: "string", demandOption: true, describe: "a prime of at least 3" });
}

const TEST_OPTIONS = {
	...optionGroup("Test:", {
		type: {
			help: "ll (Lucas-Lehmer), or prp (probable prime, base 3) with a proof; default: prp without a proof, but ll with --iterations or a Lucas-Lehmer save",
			read: Object.assign(parseKind, { choices: ["ll", "prp"] }),
		},
		iterations: { help: "stop after this many squarings and print the residue", read: integer(1, 1e15 - 1) },
		gpu: GPU_OPTION,
		kernel: SHARED_OPTIONS.kernel,
		nice: SHARED_OPTIONS.nice,
	}),
	...PROOF_OPTIONS,
	...optionGroup("Proof:", {
		proof: {
			help: "with --type prp: file or folder for the proof; default: the proof folder in the data folder",
			read: path,
		},
	}),
	threads: SHARED_OPTIONS.threads,
	"data-dir": DATA_DIR_OPTION,
};

export const testCommand = defineCommand(TEST_OPTIONS, {
	command: "test <exponent>",
	describe: "Test whether 2^EXPONENT - 1 is prime",
	builder: (yargs) => withExponent(yargs),
	examples: [
		["$0 test 216091", "a probable-prime test with Gerbicz error checking; Ctrl-C saves, and rerunning resumes"],
		["$0 test 110527 --type prp", "the same test, and its proof"],
		["$0 test 136279841 --type prp --gpu", "a test and its proof on a graphics card"],
		["$0 test 57885161 --iterations 1000 --json", "an interim Lucas-Lehmer residue, to compare with other programs"],
	],
	handler: async (config, argv) => {
		const exponent = parseTestableExponent(argv.exponent);
		const { type, threads } = config;
		const works = type === null ? ["ll", "prp"] : [type.toLowerCase()];
		const dataDir = dataDirOfTask(config, (folder) => works.some((work) => hasBegun(folder, exponent, work)));

		/** The iteration at which to stop, if only part of the test is wanted. */
		const interim = config.iterations ?? undefined;
		// Only PRP notices every wrong squaring.
		const kind = type ?? (interim !== undefined || hasSave(dataDir, exponent, "LL") ? "LL" : "PRP");
		const totalIterations = kind === "LL" ? exponent - 2 : exponent;
		if (interim !== undefined && interim > totalIterations) {
			throw new UsageError(`--iterations: a test of M${exponent} has only ${totalIterations}: use a smaller number`);
		}

		// A test that has begun with a proof keeps it, even if --type is omitted.
		const hasProof = kind === "PRP" && interim === undefined && (type !== null || hasBegunProof(dataDir, exponent));
		if (!hasProof) {
			const reason = "only a complete test with --type prp can have a proof";
			if ((config["proof-power"] ?? 0) > 0) throw new UsageError(`--proof-power: ${reason}`);
			if (config.given.has("proof") && !argv.json) process.stderr.write(`--proof is ignored: ${reason}\n`);
		}

		const log = (line: string): void => {
			if (!argv.json) process.stderr.write(`M${exponent}: ${line}\n`);
		};
		const proof = hasProof ? await chooseProofFor(exponent, { ...config, "data-dir": dataDir }, log) : undefined;

		const request = { kind, factorFirst: false, ...(interim && { iterations: interim }), ...(proof && { proof }) };
		const outcome = await runTask(
			{ json: argv.json, subject: `M${exponent}`, threads, ...deviceOptions(config), dataDir },
			(engine, options) => engine.test(exponent, { ...request, ...options }),
			(result) => [
				interim === undefined ? testSentence(result) : `M${exponent}: ${interim} iterations`,
				gimpsResult(result, { interim }),
			],
		);
		if (proof !== undefined && type !== null && outcome !== undefined && !("proof" in outcome)) {
			throw new CommandError(`M${exponent} has no proof: check that ${proof.file} can be written, and try again`);
		}
	},
});

function testSentence(result: TestResult): string {
	if ("factor" in result) return `M${result.exponent} is composite: it has the factor ${result.factor}`;
	const proof = result.proof === undefined ? "" : `; proof of power ${result.proof.power} in ${result.proof.file}`;
	const outcome = result.prime ? "prime, confirmed by a second run" : "composite";
	return `M${result.exponent} is ${outcome}, after ${duration(result.seconds)}${proof}`;
}

/** Parses an exponent argument. Throws UsageError unless it is a prime of at least 3. */
function parseExponent(given: string): number {
	const text = plainExponent(given);
	if (!/^\d{1,15}$/.test(text)) throw new UsageError(`the exponent must be 1 to 15 digits, as in 11213, not "${text}"`);
	const exponent = Number(text);
	if (exponent === 2) throw new UsageError("2^2 - 1 = 3 is prime; tests start at exponent 3");
	if (!limits.isPrime(exponent)) {
		throw new UsageError(`${text} is not prime, so 2^${text} - 1 is not prime either: choose a prime exponent`);
	}
	return exponent;
}

/**
 * Parses an exponent argument that must be small enough for the FFT. Trial factoring needs no FFT, and can go higher.
 */
function parseTestableExponent(text: string): number {
	const exponent = parseExponent(text);
	if (exponent <= limits.MAX_TRANSFORM_EXPONENT) return exponent;
	throw new UsageError(
		`M${exponent} is too large: tests, P-1 and certificates support exponents up to ${limits.MAX_TRANSFORM_EXPONENT}; "gimps-node factor ${exponent} --bits 70" looks for small factors`,
	);
}

/** Waits until the disk has room for the proof. Returns undefined if the user wants none, or the exponent is too small. */
async function chooseProofFor(
	exponent: number,
	config: Config<typeof TEST_OPTIONS>,
	log: (line: string) => void,
): Promise<ProofOptions | undefined> {
	const { type, "proof-power": power, "proof-disk": diskGib, proof, "data-dir": dataDir } = config;
	const destination = proof ?? join(dataDir, "proof/");
	const isFolder =
		/[/\\]$/.test(destination) || statSync(destination, { throwIfNoEntry: false })?.isDirectory() === true;
	const file = (chosen: number): string => (isFolder ? join(destination, `M${exponent}-${chosen}.proof`) : destination);

	const patience = { signal: undefined, onWait: log };
	const chosen = await chooseProof({ exponent, power, diskGib, file, dataDir, patience });
	if (chosen.proof === undefined && type !== null && (power ?? defaultPower(exponent)) > 0) {
		throw new UsageError(`--proof-disk has no room for a proof of M${exponent}: raise it, or pass --proof-power 0`);
	}
	log(chosen.description);

	// Without --type, the user has not asked for a proof, so no work is repeated for it.
	const minPower = type === null ? 0 : power;
	return chosen.proof && { ...chosen.proof, waitsForDiskSpace: true, ...(minPower !== null && { minPower }) };
}

function parseKind(text: string): "LL" | "PRP" {
	const kind = text.toUpperCase();
	if (kind !== "LL" && kind !== "PRP") throw new Error("must be ll or prp");
	return kind;
}

const FACTOR_OPTIONS = {
	...optionGroup("Factor:", {
		bits: {
			help: "look for factors below 2^BITS; default: as far as is worthwhile",
			read: integer(1, limits.MAX_FACTOR_BITS),
		},
		b1: {
			help: "use P-1, which finds a factor 2kp + 1 if all prime powers in k are at most B1",
			read: integer(0, limits.MAX_B1),
		},
		b2: {
			help: "with --b1: also run stage 2, which allows one prime factor of k up to B2",
			read: integer(0, limits.MAX_B2),
		},
		memory: SHARED_OPTIONS.memory,
		threads: { ...SHARED_OPTIONS.threads, help: "maximum threads for P-1" },
		nice: SHARED_OPTIONS.nice,
	}),
	"data-dir": DATA_DIR_OPTION,
};

export const factorCommand = defineCommand(FACTOR_OPTIONS, {
	command: "factor <exponent>",
	describe: "Look for a factor of 2^EXPONENT - 1",
	builder: (yargs) => withExponent(yargs),
	examples: [
		["$0 factor 60000359 --bits 40", "a factor below 2^40, if there is one"],
		["$0 factor 1000003", "search as far as is worthwhile: a factor makes the test unnecessary"],
		["$0 factor 1000003 --b1 20000 --b2 500000", "both stages of P-1; Ctrl-C saves, and rerunning resumes"],
	],
	handler: async (config, argv) => {
		const exponent = config.b1 === null ? parseExponent(argv.exponent) : parseTestableExponent(argv.exponent);
		const search = chooseSearch(exponent, config);
		const { threads, nice, memory } = config;
		const work = search.method === "TF" ? "factoring" : "p-1";
		const dataDir = dataDirOfTask(config, (folder) => hasBegun(folder, exponent, work));
		await runTask(
			{
				json: argv.json,
				subject: `M${exponent}`,
				threads,
				nice,
				dataDir,
				...(memory === null ? {} : { memoryMib: memory }),
			},
			(engine, options) => engine.factor(exponent, search, options),
			(result) => [factorSentence(result, config.bits !== null), gimpsFactorResult(result)],
		);
	},
});

function factorSentence(result: FactorResult, hasExplicitBits: boolean): string {
	const { exponent, factor } = result;
	if (result.method === "P-1") {
		const bounds = `B1 = ${result.b1}${result.b2 > result.b1 ? ` and B2 = ${result.b2}` : ""}`;
		return `M${exponent}: P-1 found ${factor === null ? `no factor with ${bounds}` : `the factor ${factor}`}`;
	}
	if (factor !== null) return `M${exponent} has the factor ${factor}`;
	const wasSearched = hasExplicitBits || result.bits > result.from;
	return wasSearched
		? `M${exponent} has no factor below 2^${wholeBits(result.bits)}`
		: `M${exponent}: skipped factoring because a test is faster; use --bits to search anyway`;
}

function chooseSearch(
	exponent: number,
	{ bits, b1, b2 }: Readonly<Record<"bits" | "b1" | "b2", number | null>>,
): FactorSearch {
	if (exponent > limits.MAX_FACTORED_EXPONENT) {
		throw new UsageError(`the exponent can be at most ${limits.MAX_FACTORED_EXPONENT}: choose a smaller one`);
	}

	if (b1 !== null && bits !== null) {
		throw new UsageError("--bits and --b1 select different factoring methods: pass only one of them");
	}
	if (b1 === null && b2 !== null) throw new UsageError("--b2 is the stage 2 bound: pass --b1 as well");
	if (b1 !== null) {
		const refusal = b2 !== null && b2 <= b1 ? "B2 must be above B1" : limits.problemWithBounds({ b1, b2: b2 ?? 0 });
		if (refusal !== undefined) throw new UsageError(`--b1, --b2: ${refusal}`);
		return { method: "P-1", b1, b2: b2 ?? 0 };
	}
	if (bits === null) return { method: "TF" };

	const maxBits = Math.floor(limits.MAX_K_BITS + Math.log2(2 * exponent));
	if (limits.needsLargerK(exponent, bits)) {
		throw new UsageError(`--bits: at most ${maxBits} for exponent ${exponent}; more would take years`);
	}

	return { method: "TF", bits };
}

const CERTIFY_OPTIONS = {
	...optionGroup("Certify:", {
		squarings: { help: "number of squarings: the last number in a Cert= line; required", read: integer(1, 2 ** 31) },
		start: {
			help: "file with the start value: little-endian, optionally after an MD5 hash as the server sends it; required",
			read: path,
		},
		aid: { help: "assignment ID for the JSON result: 32 hexadecimal digits", read: parseAid },
		gpu: GPU_OPTION,
		kernel: SHARED_OPTIONS.kernel,
		threads: { ...SHARED_OPTIONS.threads, help: "maximum threads" },
	}),
	"data-dir": DATA_DIR_OPTION,
};

export const certifyCommand = defineCommand(CERTIFY_OPTIONS, {
	command: "certify <exponent>",
	describe: "Run the squarings for a GIMPS certificate",
	builder: (yargs) => withExponent(yargs),
	examples: [["$0 certify 110503 --squarings 432 --start M110503.start", "Ctrl-C saves, and the same command resumes"]],
	handler: async (config, argv) => {
		const { squarings, start, aid, threads } = config;
		const exponent = parseTestableExponent(argv.exponent);
		const dataDir = dataDirOfTask(config, (folder) => hasBegun(folder, exponent, "cert"));
		if (squarings === null || start === null) {
			throw new UsageError("pass both --squarings and --start: the number of squarings and their start value");
		}
		await runTask(
			{ json: argv.json, subject: `M${exponent}`, threads, ...deviceOptions(config), dataDir },
			(engine, options) => engine.certify({ exponent, squarings, file: start }, options),
			(result) => [
				`M${exponent}: ${squarings} squarings certified after ${duration(result.seconds)}`,
				gimpsCertificate(result, { aid: aid ?? undefined }),
			],
		);
	},
});

function parseAid(text: string): string {
	if (!/^[0-9A-F]{32}$/i.test(text)) throw new Error("must be 32 hexadecimal digits");
	return text.toUpperCase();
}

const VERIFY_OPTIONS = {
	...optionGroup("Verify:", {
		gpu: GPU_OPTION,
		kernel: SHARED_OPTIONS.kernel,
		threads: { ...SHARED_OPTIONS.threads, help: "maximum threads" },
		nice: SHARED_OPTIONS.nice,
	}),
	"data-dir": DATA_DIR_OPTION,
};

export const verifyCommand = defineCommand(VERIFY_OPTIONS, {
	command: "verify <file>",
	describe: "Check the proof of a PRP test",
	builder: (yargs) => withFile(yargs.option("json", JSON_OPTION), "a proof file, made by this program or another one"),
	examples: [
		["$0 verify gimps-data/proof/M110527-5.proof", "the exit code is 0 if the proof is valid, and 1 if it is not"],
	],
	handler: async (config, argv) => {
		const { threads } = config;
		const dataDir = dataDirOfTask(config, hasBegunVerification);
		const verdict = await runTask(
			{ json: argv.json, subject: argv.file, threads, ...deviceOptions(config), dataDir, needsNoLock: true },
			(engine, options) => engine.verifyProof(argv.file, options),
			(result) => [proofSentence(result), gimpsProofVerdict(result)],
		);
		if (verdict !== undefined && verdict.refusal !== null) process.exitCode = 1;
	},
});

function proofSentence(verdict: ProofVerdict): string {
	const { number, base, proof, multiplicity, refusal, seconds } = verdict;
	const kind = `proof of power ${proof.power}${multiplicity === 1 ? "" : `x${multiplicity}`} for ${number}`;
	if (refusal !== null) return `the ${kind} is invalid: ${refusal}`;
	const proved = verdict.prime
		? "a probable prime"
		: `composite, residue ${verdict.res64} of type ${verdict.residueType}`;
	return `the ${kind} is valid: ${proved}, to base ${base}; checked in ${duration(seconds)}`;
}
