// The notes in the help of `status`, which explain each line that it prints.
export const STATUS_NOTES = {
	status: {
		"The lines of a node": {
			"Largest prime":
				'The largest one that the nodes know, and its finder. A banner above it announces a member\'s prime, as "claimed" until this node has checked it.',
			"This node, Activity":
				"What the node is doing, with the stage of its first test: TF and P-1 look for a factor, and LL and PRP test the number.",
			"Peers, Connections":
				"The nodes to which it is connected, each with the transport, the round-trip time and when it was last seen.",
			"Work done, Tests": "The tests that the node has finished since its start.",
			Exponents: "The range that is searched, and the node whose knowledge the next lines show.",
			Done: "The exponents with a result, in the whole network: a factor, one test, two tests that agree (double-checked), a prime, or two that differ (disputed). The next line says how many this node has verified itself. Exponents below 4,096 or with a very small factor are not counted.",
			Gaps: 'Ranges without results below exponents that have one. They are normal, since nodes finish out of order; "being tested" means that a node has taken work there.',
			"Other nodes":
				"How many other keys are trusted, not yet trusted, or rejected. A key is trusted once three of its results are confirmed.",
			Imported: "What `gimps-node known` has imported.",
			"Long tests, Proofs":
				"The running tests, if a node has several long ones, and the checks of other nodes' proofs.",
			Reserved:
				"The long tests of other machines, with their last reported progress. When a reservation expires, others may take the exponent.",
			Warning: "A problem that needs your attention, such as a failed save.",
			Folders:
				"The folders of jobs, of other hosts, and of stopped nodes with half-done tests, and how to resume these.",
		},
		"The overview": {
			"Who has one":
				"A node with a network key, a range, long tests, or news of a record-sized prime. Its page shows the same overview.",
			"Primes, Done, Left, Disputed":
				"The club's primes, and the exponents of the range with a result, without one, and with two that differ.",
			"Expected end":
				'It follows from the pace of the latest results; "a first guess" has only the running tests to go by.',
			"Not yet reported":
				"The members' results that `results --export` has not written on this node. Others may have reported theirs already.",
			Members:
				'Each is called by its name, or else by the start of its key, and machines of one name share a row. "Tests" are first tests, and "Checks" are repeated tests and verified proofs. A last contact with "or later" is from before this node\'s start.',
			"Reserved by others": "The long tests of other members, and when their reservations expire.",
			"My exponents":
				"This node's tests. Their dates allow for `--hours` and `--throttle`, but not for other pauses, or for times when the machine is off.",
			"My latest results": "What this node has finished most recently.",
		},
		"The states of a member": {
			working: "It searches.",
			"paused, leaving":
				"It has said so, and is still there. A node publishes this and its range only if it has a network key or a `--name`, and not before version 1.2.0.",
			idle: "It is there, and has no exponents, although its range is not done.",
			finished: "It has reached the end of its range.",
			relaying: "It has no workers.",
			silent: "It is not connected, and does not renew its lease through others.",
			left: "It has gone after `leave`.",
			rejected: "It has signed a false result, or two versions of its journal.",
		},
		"The lines of work": {
			folder: "Whether `work` runs there. It counts as stopped if its process is gone, or its status is over 20 s old.",
			"worker, saved": "The running tests, and the saved ones that are waiting.",
			lines: "The assignments that are left, and how long they will take.",
			"results, cofactor": "What `results.json.txt` contains. A probably prime cofactor is not a Mersenne prime.",
			"to send, rejected": "What has not reached GIMPS's server yet, and what it has refused.",
			warning: "A recent failure, or a lock that another program has left.",
		},
		JSON: {
			Nodes:
				"`--json` prints the fields of `GET /state`. Without an address it prefers the node or cluster on HTTP port 8080, if there is one. Add `--data-dir` or `--node` to ask the nodes of a folder.",
			Work: "The object includes `saved` (the `exponent`, `kind` and `percent` of each save), `primeCofactors`, and `unsentSince` (the time of the oldest unsent result or proof, or null).",
		},
		"The status file of work": {
			"The file": "`work --status FILE` atomically writes a JSON object every five seconds and after each result.",
			"Its fields":
				"`program`, `pid`, `pidScope` (the machine or container in which that id is valid), `time` (UTC), `running`, `paused` (the reason, or null), `results` (since the start), `secondsToGo` (until all lines are done, or null), `warnings` (a sentence each if a save, a computation, an assignment or AutoPrimeNet failed within the last hour) and `workers`.",
			"Each worker":
				'Its number in `worker` and, while it is working, `exponent`, `percent`, `secondsToGo` and `kind`: "LL", "PRP", "TF", "P-1", "P-1 stage 2", "cert", "tuning", "gcd", "proof", or "verify" while a test checks its own proof.',
			"With TF": "Also `bits`: the search is for factors below 2^bits.",
			"With other kinds":
				'Also `iteration`, `iterations`, `msPerIteration`, `roundOff`, `errors`, `transformLength` (words), `resumedAt` (the iteration at which this process resumed) and `isConfirmation` (true during the second run of a prime). During "tuning", "gcd" and "proof" these keep their last values.',
		},
	},
};
