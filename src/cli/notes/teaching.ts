// The notes in the help of the commands for teachers.
export const TEACHING_NOTES = {
	judge: {
		"The columns of a report": {
			CSV: "`file`, `finished` (yes or no), how many `rules` and `bonus` rules hold, 1 or 0 for each rule, and a `remark` with the error or the next rule. Escape characters become `?`.",
			JSON: "`passed`, the number of `students`, the assumptions as `notes`, and `files` with `file`, `finished`, `rules_held`, `bonus_held`, `rules` (each `holds`, `fails`, `waits` or `absent`), `error` (`message`, `line`), `remark` and `details`.",
		},
	},
	class: {
		"During a lesson": {
			Ids: "Students keep theirs if they rejoin under the same name, from the same browser or folder (`gimps-class/student-token`). After an outage, programs wait for `--wait` seconds, and browsers as long as their tab is open.",
			Levels:
				"A function is checked after each change. A program is judged each time that its student starts the command, with extra copies on that machine, and is finished at level 5. Without a command, gimps-node's own node takes part, and is not judged.",
			Primes:
				"Every prime is found by a student. A browser searches once the first three rules hold, and has a prime only if its function accepts it. A program has each prime that it receives, unless it has failed level 4 or below.",
			Links:
				"Every program is connected to one of three nodes of the teacher. Browsers are linked to each other, and finished ones also among themselves, so that no unfinished neighbour cuts them off. A program that floods the others is slowed down, and named on the page.",
			Results:
				"`results.csv` has each student's level, rules, times, primes and score in the challenge. In a locale with a decimal comma there is also `results-excel.csv`, with semicolons.",
			Ports:
				"If 8090 is in use, the class takes the next free port. A second class on one machine needs its own `--port`, `--http`, `--base-port` and `--data-dir`.",
		},
	},
};
