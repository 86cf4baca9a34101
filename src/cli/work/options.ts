// The options of `gimps-node work`, and the parsers that only they need.
import { CORES_OPTION } from "../../options/cores.ts";
import { GPU_LIST_OPTION, SHARED_OPTIONS } from "../../options/options.ts";
import { PAUSE_OPTIONS } from "../../options/pauses.ts";
import { flagOption, optionGroup } from "../../options/reading.ts";
import { exponent, nodeName, path, shellCommand, workerCount } from "../../options/values.ts";
import { MAX_FACTORED_EXPONENT } from "../../engine/limits.ts";
import { PROOF_OPTIONS } from "../computing/proof-choice.ts";

export const WORK_OPTIONS = {
	...optionGroup("Work:", {
		dir: { help: "folder containing worktodo.txt; results.json.txt is written there", fallback: ".", read: path },
		cores: CORES_OPTION,
		workers: {
			help: "concurrent assignments on the processor; all: one per logical core; 0: only cards test",
			fallback: "1",
			read: workerCount(0),
		},
		gpu: GPU_LIST_OPTION,
		kernel: {
			...SHARED_OPTIONS.kernel,
			help: "squaring kernel, as for run; cards have opencl-doubles and opencl-fixed",
		},
		threads: SHARED_OPTIONS.threads,
		memory: SHARED_OPTIONS.memory,
		nice: SHARED_OPTIONS.nice,
		throttle: SHARED_OPTIONS.throttle,
		"exit-when-done": flagOption("exit when no assignments are left, instead of waiting for more"),
	}),
	...PROOF_OPTIONS,
	...optionGroup("Results:", {
		user: { help: "mersenne.org username to credit (up to 20 characters)", read: parseName },
		computer: { help: "computer name for results (up to 20 characters)", read: parseName },
		"on-prime": {
			help: "shell command to run when a test finds a Mersenne prime; the exponent is passed in GIMPS_EXPONENT",
			read: shellCommand,
		},
		"on-warning": {
			help: "shell command to run once when a warning lasts; GIMPS_WARNING holds its sentence",
			read: shellCommand,
		},
		status: { help: "write progress to this JSON file every 5 seconds", read: path },
		metrics: { help: "write Prometheus metrics to this .prom file every 5 seconds, for node_exporter", read: path },
	}),
	...optionGroup("PrimeNet (the GIMPS server):", {
		primenet: flagOption("with --user: use AutoPrimeNet to fetch work and upload results, proofs and progress"),
		autoprimenet: { help: "path to autoprimenet.py, if it is not in --dir, your home folder or the PATH", read: path },
		"give-back": {
			help: "return the assignment for this exponent to the server and exit",
			read: exponent(3, MAX_FACTORED_EXPONENT),
		},
		workpref: {
			help: "with --primenet: type of work to fetch, such as 150 (first-time PRP tests), 151 (double checks), 153 (100-million-digit numbers), 160 (cofactors) or 4 (P-1)",
			read: parseWorkPreference,
		},
	}),
	...optionGroup("Pauses:", PAUSE_OPTIONS),
};

function parseName(text: string): string {
	const name = nodeName(text);
	if (name.length === 0) throw new Error("must not be empty");
	return name;
}

/**
 * The kinds of work that AutoPrimeNet may fetch for this program: GIMPS's number for each, and AutoPrimeNet's name, if
 * it has one. This program cannot do kinds such as factoring by elliptic curves (ECM).
 */
const WORK_PREFERENCES: ReadonlyMap<string, string | undefined> = new Map([
	["4", "Pfactor"],
	["100", "SmallestAvail"],
	["101", "DoubleCheck"],
	["102", "WorldRecord"],
	["104", "100Mdigit"],
	["150", "SmallestAvailPRP"],
	["151", "DoubleCheckPRP"],
	["152", "WorldRecordPRP"],
	["153", "100MdigitPRP"],
	["154", undefined],
	["160", undefined],
	["161", undefined],
]);

function parseWorkPreference(text: string): string {
	const choice = text.trim();
	if (WORK_PREFERENCES.has(choice)) return choice;
	for (const [number, name] of WORK_PREFERENCES) {
		if (name === choice) return number;
	}
	throw new Error(
		"must be 150 (first-time PRP tests), 151 (double checks), 152 (world-record candidates), 153 (100 million digits), 154 (exponents that need P-1), 160 (cofactors), 161 (cofactor double checks), 4 (P-1 only), or 100 to 102 and 104 (Lucas-Lehmer tests); other work types are not supported",
	);
}
