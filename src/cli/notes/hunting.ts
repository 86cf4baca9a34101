// The notes in the help of the commands for clubs and for GIMPS.
export const HUNTING_NOTES = {
	results: {
		"Result lines": {
			"member, key":
				"`member` names who published a result; imported factors have none. If several nodes have tested an exponent, each line names its `key`.",
			"verified-here":
				"True if this node has checked the result. Any other rests on the word of trusted keys, however many agree.",
			verified: "True if its publisher checked a proof instead of running the test.",
			"No line": "Exponents below 4,096, and those with a tiny factor, have none: every node resolves them on its own.",
		},
		Exports: {
			"Small exponents":
				"Those below 1,000,000 are uploaded only if `--from` includes them, since GIMPS settled them long ago.",
			"Rejected results":
				"The next run sends those in `results_rejected.txt` again, unless you delete that file. A changed `--user` applies to all that the server has not accepted yet.",
			"Whose results":
				"With several nodes, the export says whose results count as yours. A renamed folder such as `node-sophie` counts if its node has the same `--name` as one of yours, or none. In a club, such a folder without a name is left out, and the exit code is 1; export it with `--data-dir` if it is yours. Of a node's former keys, only factors and results with a proof are taken.",
			Fields:
				"`fft-length`, `error-code`, `errors`, `res2048` and `b2` come from the node's `runs.jsonl`. With `--all`, `computer` names the member; where it has not published its program's version, the line has that of the exporter.",
			"Left out":
				"`--all` takes proofs from the node folders beside it and from connected peers: repeat it when a missing member is on. A test without a proof can be exported only by its member. Imported factors are left out, and so is a result of `--program` whose line is missing or contradicts the proof.",
			Credit: "A member who wants the credit exports their own results before you use `--all`.",
		},
	},
	invite: {
		Invitations: {
			Contents:
				"The network's name and key, the range, and up to 300,000 entries of your lists. An invitation cannot name a command, a program or a path.",
			"A later one":
				"With `--network-key`, the club keeps its way of meeting unless you give new addresses. The new file also passes on newer lists.",
			"Over TCP": "With `--peers`, each member listens on all its interfaces.",
		},
	},
	join: {
		Joining: {
			"From a mail":
				"The file may be a mail that was saved as text, .eml, HTML or RTF, unless it has two different invitations. From a PDF or an office document, copy the invitation with its two marker lines into a text file.",
			Jobs: "A hunt on Slurm needs an invitation with `--to`, and an always-on member: jobs that meet nobody may test the same exponents, and never learn that the range is done.",
			"Other options": "They work as `gimps-node run --help` describes.",
		},
	},
	leave: {
		Leaving: {
			Waiting:
				"The node exits once its results are written, and peers have had time to fetch them: up to a minute, or six hours for a proof.",
			"Last copies":
				"In a club, the command also warns if this node may have the last copy of results of members who have gone.",
		},
	},
	drop: {
		"Dropping and taking over": {
			Exceptions: "The second run of a prime and the check of a proof cannot be dropped.",
			Saves:
				"After `--take-over`, a graphics card's test, or one that can have no proof, starts again, and the answer says so. If the member's folder arrives later, repeat the command: the further save is used.",
		},
	},
	known: {
		"Imported lists": {
			Factors:
				"The node verifies and publishes them. Beyond about two million, it waits until its tests are confirmed.",
			"Bounds and tests":
				"These cannot be verified, so they reach other computers only in an invitation. If a node repeats a listed test, its log says whether the residues agree.",
		},
	},
	work: {
		AutoPrimeNet: {
			Requests:
				"Versions 1 and 2 both work, and may need the Python package Requests (on Debian and Ubuntu, `python3-requests`). If it is missing, gimps-node tries to install it into `gimps-data/python`; then use `gimps-data/python/bin/python` to run AutoPrimeNet yourself.",
			Files:
				"Its log is `autoprimenet.log`, and its settings are in `prime.ini`. In a folder of Prime95 they are in `autoprimenet.ini`, so run it there with `--config-file autoprimenet.ini`.",
			Failures: "It is restarted after pauses that grow to 50 minutes, while the work continues.",
			"Kinds of work":
				"Without `--workpref`, AutoPrimeNet's own setting applies, which is 150 at first. 152 fetches candidates for a record, 154 exponents that need P-1 first, and 100 to 102 Lucas-Lehmer tests.",
		},
		Assignments: {
			Order:
				"A worker finishes its line even if you delete it meanwhile. Certificates expire within days, so it interrupts a test for them. If `worktodo.add` exists, wait until it is gone before you add more.",
			"P-1":
				"It precedes a test only if the line says that it is not done yet, or would save tests. If no bounds pay off, `Pfactor=` uses a B1 of 100, because the server expects a result. `--memory` is for all workers together.",
			Proofs:
				"Exponents below 105,000 get a power below 5, which GIMPS does not use. If a result waits for room for its proof, free some space, or start again with `--proof-power 0`.",
			Certificates:
				"Without AutoPrimeNet, download the start value from `https://www.mersenne.org/proof_get_data/?aid=ID`.",
			"Other programs":
				"The files of Prime95 are left in place. A test that PRPLL has begun starts from the beginning.",
			Crashes: "After a crash or a power failure, no result is lost or written twice.",
			"Exit code":
				"With `--exit-when-done` it is 1 if a line could not be done, unless that line is no assignment, or asks for an unsupported kind of work.",
		},
	},
	verify: {
		Verifying: {
			Files: "Those with several proofs (`POWER=7x2`), other bases or known factors are verified too.",
			Interruptions: "The same command continues from its save, which is kept for 30 days.",
		},
	},
	torture: {
		"After an error": {
			"What to check": "The exit code is 1. Check overclocking, the temperature and the memory.",
		},
	},
};
