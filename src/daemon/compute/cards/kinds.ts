// Describes each external GIMPS program that --program supports: how to recognize it, configure it and read its output.
import { MIN_SHARED_EXPONENT } from "../../../search/limits.ts";
import { mprimeSettings, prmersSettings, PRPLL_REFUSED, prpllSettings, type Run, type Settings } from "./settings.ts";

export interface ProgramKind {
	readonly name: string;
	/** Matches what the program prints for -h. */
	readonly help: RegExp;
	readonly usesCard: boolean;
	/** The smallest exponent and proof power for which the program can generate a PRP proof. */
	readonly minExponent: number;
	readonly minPower: number;
	/** The exponent of a known Mersenne prime, used to check that the program works. */
	readonly selfTest: number;
	readonly settingsFor: (run: Run) => Settings;
	/** Arguments that we reject because they make the program do other work, use other folders, or contact a server. */
	readonly refused: RegExp;
	/**
	 * The flags that select the program's compute backend: `any` matches all of them, and `preferred` is our default.
	 * Backends cannot read each other's save files.
	 */
	readonly engines?: { readonly any: RegExp; readonly preferred: string };
	/** The only source of progress, if the program buffers its standard output. */
	readonly logFile?: string;
	/** The program saves and exits when this file appears. That also works on Windows, which has no signals. */
	readonly stopFile?: string;
	/** Captures the iteration in a line of output. */
	readonly progress: RegExp;
	/** The file to which the program appends a JSON result line once it has written the proof. */
	readonly resultFile: string;
}

export const PRPLL: ProgramKind = {
	name: "PRPLL",
	help: /^PRPLL /m,
	usesCard: true,
	// Three bits in each word of its smallest FFT, 128K.
	minExponent: 393_217,
	minPower: 1,
	selfTest: 859_433,
	settingsFor: prpllSettings,
	refused: PRPLL_REFUSED,
	logFile: "gpuowl-0.log",
	stopFile: "stop",
	// Lines marked EE report a failed error check, and those with "k / n" the verification of the proof.
	progress: /(?<!EE *|\/) (\d+) (?:[0-9a-f]{16} |on-load)/,
	resultFile: "results-0.txt",
};

export const PRMERS: ProgramKind = {
	name: "PrMers",
	help: /^Usage: .* <p> \[-d /m,
	usesCard: true,
	// PrMers supports exponents as low as 127, but nodes publish no proofs below MIN_SHARED_EXPONENT.
	minExponent: MIN_SHARED_EXPONENT,
	minPower: 1,
	selfTest: 9_689,
	settingsFor: prmersSettings,
	refused: /^-(f|worktodo|config|proof|ll\w*|pm1|ecm|wagstaff|factors|submit|password|gui|bench|memtest|tune)$/,
	// -engine-marin is preferred because it is the only engine that builds the proof on the GPU.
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
	settingsFor: mprimeSettings,
	refused: /^-[abcmstw]/i,
	progress: /Iteration: (\d+) \//,
	resultFile: "results.json.txt",
};

export const KINDS: readonly ProgramKind[] = [PRPLL, PRMERS, MPRIME];
