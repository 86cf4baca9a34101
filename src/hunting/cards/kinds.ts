// The table of what differs between the GIMPS programs that --program can run.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { MIN_SHARED_EXPONENT } from "../../search/limits.ts";

/** One start of a program, for a PRP test with a proof. */
export interface Run {
	readonly exponent: number;
	readonly power: number;
	/** The working directory. It is absolute, and holds no other test. */
	readonly folder: string;
	/** The folder of the executable. */
	readonly home: string;
	readonly threads: number;
	readonly throttle: number;
}

export interface ProgramKind {
	readonly name: string;
	/** Matches what the program prints for -h. */
	readonly help: RegExp;
	readonly usesCard: boolean;
	/** The lowest exponent and power for which it makes a proof. */
	readonly minExponent: number;
	readonly minPower: number;
	/** The exponent of a known prime. */
	readonly selfTest: number;
	readonly argumentsFor: (run: Run) => string[];
	/** Arguments with which it would do other work, use other folders, or contact a server. */
	readonly refused: RegExp;
	/** The arguments that choose among engines that cannot read each other's saves, and our choice. */
	readonly engines?: { readonly any: RegExp; readonly preferred: string };
	/** The files to write before each start, by name. */
	readonly filesFor?: (run: Run) => Record<string, string>;
	/** Where to follow it, if it does not flush its standard output. */
	readonly logFile?: string;
	/** Captures the iteration in a line of output. */
	readonly progress: RegExp;
	/** Gets a line of JSON after the proof is written. */
	readonly resultFile: string;
}

/** With this in its prime.txt, mprime contacts no server, asks nothing, and ends after its work. */
export const MPRIME_OFFLINE = "UsePrimenet=0\nStressTester=0\nExitWhenOutOfWork=1\n";

export const PRPLL: ProgramKind = {
	name: "PRPLL",
	help: /^PRPLL /m,
	usesCard: true,
	minExponent: 786_433,
	minPower: 1,
	selfTest: 859_433,
	argumentsFor: ({ exponent, power }) => ["-prp", `${exponent}`, "-proof", `${power}`],
	refused: /^-(dir|pool|prp|ll|proof|verify|iters|workers|\w*tune)$/i,
	filesFor: ({ home }) => {
		const read = (name: string): string => attempt(() => readFileSync(join(home, name), "utf8"), "");
		const keepAllowed = (option: string, name: string): string => (PRPLL.refused.test(name) ? "" : option);
		const config = read("config.txt").replaceAll(/(?<!\S)(-\w+)(?:[ \t]+[^-\s]\S*)*/g, keepAllowed);
		return { "config.txt": config, "tune.txt": read("tune.txt") };
	},
	logFile: "gpuowl-0.log",
	// EE marks a failed check, after which the iterations are repeated.
	progress: /(?<!EE *) (\d+) (?:[0-9a-f]{16} |on-load)/,
	resultFile: "results-0.txt",
};

export const PRMERS: ProgramKind = {
	name: "PrMers",
	help: /^Usage: .* <p> \[-d /m,
	usesCard: true,
	// The program starts at 127, but nodes publish no proofs that low.
	minExponent: MIN_SHARED_EXPONENT,
	minPower: 1,
	selfTest: 9_689,
	argumentsFor: ({ exponent, power }) => [`${exponent}`, "-prp", "-proof", `${power}`],
	refused: /^-(f|worktodo|config|proof|ll\w*|pm1|ecm|wagstaff|factors|submit|password|gui|bench|memtest|tune)$/,
	// Only this engine builds the proof on the card.
	engines: { any: /^-(marin|engine-marin|backend-\w+|aevum.*|pfa.*)$/, preferred: "-engine-marin" },
	progress: /\| Iter: (\d+) /,
	resultFile: "results.txt",
};

export const MPRIME: ProgramKind = {
	name: "mprime",
	help: /^Usage: mprime /m,
	usesCard: false,
	minExponent: 105_001,
	minPower: 5,
	selfTest: 132_049,
	argumentsFor: ({ folder }) => ["-d", `-w${folder}`],
	refused: /^-[abcmstw]/i,
	filesFor: ({ exponent, power, threads, throttle }) => {
		const settings = {
			NumWorkers: 1,
			CoresPerTest: threads,
			ProofPower: power,
			ProofPowerMult: 1,
			AutoBench: 0,
			// It inherits the priority of --nice, and must not bind itself to the cores of another mprime.
			Nice: 0,
			EnableSetPriority: 0,
			EnableSetAffinity: 0,
			...(throttle < 100 && { Throttle: throttle }),
		};
		const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`);
		return { "prime.txt": MPRIME_OFFLINE + lines.join(""), "worktodo.txt": `PRP=1,2,${exponent},-1\n` };
	},
	progress: /Iteration: (\d+) \//,
	resultFile: "results.json.txt",
};

export const KINDS: readonly ProgramKind[] = [PRPLL, PRMERS, MPRIME];
