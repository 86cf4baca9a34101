// The options of `gimps-node work`, and the parsers that only they need.
import { CORES_OPTION } from "../../daemon/config/cores.ts";
import { SHARED_OPTIONS } from "../../daemon/config/options.ts";
import { PAUSE_OPTIONS } from "../../daemon/config/pauses.ts";
import { flagOption, optionGroup } from "../../daemon/config/reading.ts";
import { integer, nodeName, path, shellCommand, workerCount } from "../../daemon/config/values.ts";
import { MAX_FACTORED_EXPONENT } from "../../engine/limits.ts";
import { PROOF_OPTIONS } from "../proof-choice.ts";

export const WORK_OPTIONS = {
	...optionGroup("Work:", {
		dir: { help: "folder with worktodo.txt; results.json.txt is written there", fallback: ".", read: path },
		cores: CORES_OPTION,
		workers: {
			help: "assignments to work on at the same time; all: one for each core",
			fallback: "1",
			read: workerCount(1),
		},
		threads: SHARED_OPTIONS.threads,
		memory: SHARED_OPTIONS.memory,
		nice: SHARED_OPTIONS.nice,
		"exit-when-done": flagOption("exit when no assignment is left, instead of waiting for more"),
	}),
	...PROOF_OPTIONS,
	...optionGroup("Results:", {
		user: { help: "your name on mersenne.org, for the result lines; at most 20 characters", read: parseName },
		computer: { help: "a name for this machine, for the result lines; at most 20 characters", read: parseName },
		"on-prime": {
			help: "shell command to run when a test finds a prime; GIMPS_EXPONENT has the exponent",
			read: shellCommand,
		},
		status: { help: "JSON file to write the progress to, every 5 seconds", read: path },
	}),
	...optionGroup("PrimeNet, the server of GIMPS:", {
		primenet: flagOption("let AutoPrimeNet fetch work, and send results, proofs and progress"),
		autoprimenet: { help: "path of autoprimenet.py, if it is not in --dir, your home folder or the PATH", read: path },
		"give-back": {
			help: "return the assignment for this exponent to the server, and exit",
			read: integer(3, MAX_FACTORED_EXPONENT),
		},
		workpref: {
			help: "kind of work to fetch: 150 first PRP tests, 151 double checks, 153 numbers of 100 million digits, 160 cofactors, 4 P-1, and others",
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
 * The kinds of work that AutoPrimeNet may fetch for this program: GIMPS's number for each, and
 * AutoPrimeNet's name, if it has one. This program cannot do kinds such as factoring by elliptic
 * curves (ECM).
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
	for (const [number, name] of WORK_PREFERENCES) if (name === choice) return number;
	throw new Error(
		"must be 150 (first PRP tests), 151 (double checks), 152 (candidates for a record), 153 (100 million digits), 154 (exponents that need P-1), 160 (cofactors), 161 (their double checks), 4 (P-1 only), or 100 to 102 and 104 (Lucas-Lehmer tests); this program does not fetch other kinds",
	);
}
