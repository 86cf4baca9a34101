// The table of what differs between the GIMPS programs that --program can run.
import { MIN_SHARED_EXPONENT } from "../../../search/limits.ts";
import {
	MIN_TRANSFORM_EXPONENT,
	mprimeSettings,
	prmersSettings,
	PRPLL_REFUSED,
	prpllSettings,
	type Run,
	type Settings,
} from "./settings.ts";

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
	readonly settingsFor: (run: Run) => Settings;
	/** Arguments with which it would do other work, use other folders, or contact a server. */
	readonly refused: RegExp;
	/** The arguments that choose among engines that cannot read each other's saves, and our choice. */
	readonly engines?: { readonly any: RegExp; readonly preferred: string };
	/** Where to follow it, if it does not flush its standard output. */
	readonly logFile?: string;
	/** Captures the iteration in a line of output. */
	readonly progress: RegExp;
	/** Gets a line of JSON after the proof is written. */
	readonly resultFile: string;
}

export const PRPLL: ProgramKind = {
	name: "PRPLL",
	help: /^PRPLL /m,
	usesCard: true,
	minExponent: MIN_TRANSFORM_EXPONENT,
	minPower: 1,
	selfTest: 859_433,
	settingsFor: prpllSettings,
	refused: PRPLL_REFUSED,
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
	settingsFor: prmersSettings,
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
	settingsFor: mprimeSettings,
	refused: /^-[abcmstw]/i,
	progress: /Iteration: (\d+) \//,
	resultFile: "results.json.txt",
};

export const KINDS: readonly ProgramKind[] = [PRPLL, PRMERS, MPRIME];
