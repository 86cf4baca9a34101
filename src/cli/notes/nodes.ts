// The notes in the help of the commands that run and control nodes.
export const NODE_NOTES = {
	run: {
		"Addresses and relays": {
			IPv6: "Write a peer as `[::1]:5001`, in quotes for your shell, and listen with `--host ::`.",
			Ids: "With `--join`, a node's id is derived from its key. Otherwise a node with another `--port` or `--id` gets a new folder, which the log line `listening` names.",
			"The DHT":
				"`--join` needs the optional package hyperdht; everything else works without it. A node with `--quiet` does not relay by default. One without a private network's key cannot even find its nodes.",
			Copies:
				"Copies of one folder notice each other through the DHT within about ten minutes, and in a private network also when they connect. They then change their keys, and keep their results.",
		},
		"Workers and threads": {
			Cores:
				"`--cores` counts physical cores, and `--workers all` logical ones. There are never more workers for `--cores` than the memory and the disk have room for. Threads help only above an exponent of about 1.7 million.",
			Division:
				"Exponents below 20 million get a worker for each core. Above that, the first start measures each division, and takes the fewest workers that reach 90 % of the best throughput. A node measures at `--from`, and `work` at its median exponent. Delete `cores.json` to measure again.",
			"No workers":
				"With `--workers 0` a node still checks factors and claimed primes. It downloads the newest proofs that fit into `--proof-disk` (none with `--quiet`), and passes them on.",
			Throttle:
				"`--throttle` also slows the checks of proofs. Below 100 it removes the database's thread to save memory, so messages wait for the disk, which is noticeable on an SD card.",
			Saving:
				"A compute process gets normal priority back to save. For an ordinary user macOS does not allow that, and Linux only with autogroups or `ulimit -e 20`.",
			"Killed processes":
				"They are started again after pauses of up to a minute. If that happens in the second stage of P-1, it gets half the memory: give a lower `--memory`.",
		},
		"Proofs and primes": {
			"No proof":
				"There is none with `--kind ll` or `--search alone`, or for a resumed Lucas-Lehmer test. A prime is then announced only after its second run, which takes as long again.",
			Disk: "Each lower power of a proof needs half the disk, and takes twice as long to check. A program's proof that nobody has checked or exported stays beyond `--proof-disk`, until the running tests need the space.",
		},
		"Other programs": {
			"Naming one":
				"`--program` takes a path, which may contain spaces, or a name on the PATH. A config file takes a list, and `GIMPS_NODE_PROGRAM` one on each line. The program is recognized by its answer to `-h`, or else by its file name. Arguments that choose other work or another folder are refused.",
			"Self-test": "It is repeated whenever the file or its arguments change.",
			Transforms:
				"The node never changes your files. It uses a transform that you have chosen only if it is large enough, and at most about twice as large as needed.",
			PRPLL:
				"The node reads `config.txt` and `tune.txt` in the program's folder, and in that of a `-pool`. It leaves out options such as `-pool` and `-workers`, and sets `-log 20000` to follow the progress.",
			PrMers:
				"It gets `-engine-marin`, which builds the proof on the card. `-aevum` may test twice as fast, but builds it on the processor. `-d N` chooses the card.",
			mprime:
				"It runs offline, without your `prime.txt`. Only this program follows `--threads`, `--nice` and `--throttle`.",
			Saves:
				"A test continues on any card with the same program. Another program, or another engine of PrMers, starts it again. A card holds two or three reservations, all of which `leave` finishes.",
			Failures:
				"A failing test waits, from 2 seconds up to a day, and the card gets others; three failures in a row pause the program. After a wrong proof, or three starts that cannot read its save, the test begins again. If the card does not compute or the disk is full, the node keeps the test and tries again after growing pauses.",
			"Our own engine":
				"Even with `--workers 0`, it does the factoring, the checks of Lucas-Lehmer results, the tests that it has begun, and the second run of a prime.",
		},
		Services: {
			Settings:
				"`--service` copies the options that are set in the environment, and the file of `--config` is read at each start. Variables of a proxy or a card's driver go into a file that only you can read; set any other in a wrapper script. The installation fails unless each `--program` computes inside the service.",
			Priority:
				"On Linux a service gives way to other programs, except while it starts or stops; a user's service only to that user's programs. With a `--nice` below 19 it keeps the normal weight.",
			Lingering:
				"It is left off with an encrypted home, where it would keep your services from starting. `remove-service` leaves it on, since other services may need it.",
			Windows:
				'The task has no time limit, and runs on battery too. To hide its window, an administrator can set "Run whether user is logged on or not" in the Task Scheduler.',
		},
	},
	cluster: {
		"The nodes of a cluster": {
			Ports:
				"With `npm start`, the searchers listen on 5001 to 5004 and the others on 5011 to 5018, which leaves room for nodes of your own. Each node also opens an HTTP port between 10,000 and 15,000 on loopback, from which the dashboard reads.",
			Restarts:
				"A node that crashes is restarted after 20 s. One that you kill on the page stays stopped until you click Start.",
			Checks: "If a prime is quick to verify, the cluster does that once for all its nodes.",
			"The internet": "To connect a cluster to the public network, add a node with `--port 5005 --peers 5001 --join`.",
		},
		"The assignment": {
			Nodes:
				"With `--respond`, the nodes start in a line, and their ports are their ids. They speak only PING, PONG and PRIME, and only your function adds a peer or keeps it. With the starter they evict each other after 10 s; with a correct function they all know each other once each has found a prime.",
			"Saving the file":
				"Each save that loads resets the nodes: they forget their peers and primes, and start in a line again. After a save that does not load, they keep the version before.",
			Timeouts: "A call may take 10 s. After one timeout the limit is 0.2 s, until you save the file.",
		},
		Visitors: {
			Limits:
				"A node holds about 100 visitors on one Wi-Fi or behind one router, and more with a higher `--max-links`. Public addresses are limited to 8 visitors each, and 28 per network, unless you give `--remote-room`.",
			"The link":
				"It has the address of this machine's default route, or of the network underneath a VPN, and follows it when it changes. Adding `?name=Ada` sets a visitor's name on the page.",
			Battery: "In Chrome over HTTPS, a visitor's tests pause at a low battery.",
		},
	},
	pause: {
		"While a node is paused": {
			Checks: "Checks of proofs pause too, but an announced prime is still checked if that is quick.",
			Disks:
				"Commands work on a full disk, on the node's own host, and the answer says what could not be stored. From another host they take a few seconds, and need free space.",
		},
	},
	dht: {
		"The bootstrap node": {
			Restarts: "Connected nodes continue while it is off. After its restart, new nodes find them within ten minutes.",
			Relay: "It always relays for nodes that cannot reach each other.",
		},
	},
};
