// The types that the HTTP server shares with the daemon and the cluster behind it, and with the
// page in front of it: what a node reports (NodeState, NodeView), what can be done to a node
// (NodeControl) or a cluster (ClusterControl), the routes, and the counters of /metrics. The field
// names are part of the public API. Timestamps are Unix seconds.
//
// NODE_STATE describes the answer of GET /state as an example object, from which schema.ts derives
// the type, the defaults and a parser. In such an example `[0]` means a list of numbers, NUMBER a
// number or null, and TIME a timestamp.
import { type Immutable, parseLike, nullable, NUMBER, NUMBER_OR_NAN, TIME } from "../common/schema.ts";

/**
 * How far a node trusts the results that a key has signed. "own": its own key. "known": trusted.
 * "stranger": not trusted yet. "wrong": rejected because of a false result. "forked": rejected
 * because the key signed two different versions of its journal (its append-only log of results).
 */
export type Standing = "own" | "known" | "stranger" | "wrong" | "forked";

/**
 * How many exponents have each kind of result. `count` is one number, or a list with a number for
 * each column of STRIP_STATE.
 */
const countsByResult = <Count>(count: Count) => ({
	factored: count,
	/** Tested, but not double-checked. */
	tested: count,
	double_checked: count,
	disputed: count,
	primes: count,
});

/** A running test. */
const TESTING_STATE = {
	exponent: 0,
	/** This field and the next three describe the current stage only. */
	iteration: 0,
	iterations: 0,
	ms_per_iteration: 0,
	/** Remaining seconds. */
	eta: 0,
	/**
	 * "check": repeats a test of another node. "claim": verifies a prime that a peer has announced.
	 */
	purpose: "search" as "search" | "check" | "claim",
	/**
	 * TF and P-1 look for factors before the primality test (LL or PRP); "confirmation" is the second
	 * run that a prime needs.
	 */
	stage: "LL" as "TF" | "P-1" | "P-1 stage 2" | "LL" | "PRP" | "confirmation",
	/**
	 * step: what the node does before or after the squarings of that stage, if anything. stage_done:
	 * the progress of that step, or else of the stage, from 0 to 1. Older nodes report neither.
	 */
	...({ step: nullable(""), stage_done: NUMBER_OR_NAN } as {
		readonly step?: "tuning" | "gcd" | "proof" | "waiting" | null;
		readonly stage_done?: number;
	}),
	/** The outside program that is running the test, such as "PRPLL". The step "waiting" precedes it. */
	...({ program: "" } as { readonly program?: string }),
	/**
	 * The progress of all stages together, from 0 to 1, and their remaining seconds. Older nodes
	 * report neither.
	 */
	done: NUMBER_OR_NAN,
	to_go: NUMBER_OR_NAN,
};

/** The strip: the search range divided into columns, which the page draws as a bar chart. */
const STRIP_STATE = {
	/**
	 * linear: all columns are equally wide; log: each is wider than the one before by the same
	 * factor, from 1,024 up.
	 */
	scale: "linear" as "linear" | "log",
	/** Ascending; column i holds the exponents p with bounds[i] <= p < bounds[i + 1]. */
	bounds: [0],
	/**
	 * Exponents without a trusted result or a small factor. Partly an estimate, where this node has
	 * not looked for small factors yet.
	 */
	open: [0],
	...countsByResult([0]),
	/** The leases with a block that starts in each column, as indices into SEARCH_STATE.leases. */
	holders: [[0]],
};

/** A key that takes part in the shared search. */
const MEMBER_STATE = {
	/** The first eight characters, as in `standing`, `leases` and `reservations`. */
	key: "",
	/** The name that the key has signed; empty if none. Two members may choose the same. */
	name: "",
	state: "stranger" as Standing,
	/**
	 * What the key has published. tests: first tests. factors: without those from imported lists.
	 * checks: the tests that it has repeated, and the proofs that it has verified.
	 */
	tests: 0,
	factors: 0,
	checks: 0,
	/** Whether this node has a connection to it. */
	is_connected: false,
	/** Its latest message or signed batch; null if none is known. */
	last_contact: nullable(TIME),
};

/**
 * What a machine of a club is doing. working: it holds a lease or a reservation. idle: it holds
 * neither, although its range is not done. relaying: it has no workers. silent: it is neither
 * connected nor renews a lease, and has not said that it leaves. rejected: its key is "wrong" or
 * "forked".
 */
export const ACTIVITIES = [
	"working",
	"paused",
	"leaving",
	"idle",
	"finished",
	"relaying",
	"silent",
	"left",
	"rejected",
] as const;
export type Activity = (typeof ACTIVITIES)[number];

/** The whole shared search, as this node sees it. */
const CLUB_STATE = {
	/** Whether only holders of a network key can take part. */
	is_private: false,
	/** When the range will be done at the present pace; null if that is unknown, or it is done. */
	ends: nullable(TIME),
	/** Whether that pace is only that of the running tests, since there are too few results. */
	is_first_guess: false,
	/** The machines of one name and range have one entry. At most 64, this node's first. */
	members: [
		{
			/** Followed by the start of a key if it could be taken for another name. */
			name: "",
			is_own: false,
			machines: [{ activity: "silent" as Activity, count: 1 }],
			/** Null if they have this node's range, have not published theirs, or have gone. */
			other_range: nullable({ from: 2, to: NUMBER }),
			/** The rest is as in `members`, for all of these machines together. */
			tests: 0,
			factors: 0,
			checks: 0,
			is_connected: false,
			last_contact: nullable(TIME),
		},
	],
	members_omitted: 0,
	/** The reservations of other machines: at most 64, those of silent ones first. */
	reservations: [{ exponent: 0, member: "", activity: "silent" as Activity, done: 0, expires: TIME }],
	reservations_omitted: 0,
};

const SEARCH_STATE = {
	/** Compute processes; 0: this node does not search. */
	workers: 0,
	testing: [TESTING_STATE],
	/**
	 * The proofs of other nodes that are being checked, each with its progress from 0 to 1 and its
	 * remaining seconds.
	 */
	proof_checks: [{ exponent: 0, done: 0, to_go: 0 }],
	/**
	 * The search looks for the next Mersenne exponent above this one; null while no search runs, as
	 * in a pause or after its end.
	 */
	above: NUMBER,
	/**
	 * When the current pause ends and the search continues; null if the node is not pausing between
	 * two searches.
	 */
	next_look: nullable(TIME),
	tests_done: 0,
	squarings_done: 0,
	/** Tests of exponents for which another node had a result already. */
	checks_done: 0,
	/** checks_done / tests_done. */
	share_done_twice: 0,
	/**
	 * "shared": the nodes divide the work and publish signed results. "alone": each node searches on
	 * its own.
	 */
	mode: "alone" as "shared" | "alone",
	/** Bounds of the search range, inclusive; to: null if it has no end. */
	from: 2,
	to: NUMBER,
	/** The lowest exponent that is not known to be resolved; null when all are. */
	frontier: NUMBER,
	/**
	 * How many exponents of a shared search still need a result; null if it has no end. A large number
	 * is an estimate, since some of them have a small factor.
	 */
	left: NUMBER,
	is_left_exact: false,
	/** Over the last minute. */
	tests_per_second: 0,
	squarings_per_second: 0,
	/**
	 * This node's speed plus that of all trusted keys, which is estimated from the results that they
	 * signed in the last five minutes.
	 */
	network_tests_per_second: 0,
	network_squarings_per_second: 0,
	/**
	 * At most 64 keys: this node's own, then the forked and wrong ones, the untrusted ones, and the
	 * trusted ones.
	 */
	standing: [
		{
			/** The first eight characters. */
			key: "",
			/** The signed batches in the key's journal, and the results in them. */
			pages: 0,
			records: 0,
			state: "stranger" as Standing,
			/**
			 * Only for state "stranger": how many of its results were confirmed, and how many must be
			 * before the key is trusted.
			 */
			...({ confirmed: 0, confirmed_needed: 0 } as { readonly confirmed?: number; readonly confirmed_needed?: number }),
		},
	],
	/**
	 * The first intervals that may still need tests, below the highest exponent with a result: from
	 * <= p < below. is_held: a node has a lease or a reservation there.
	 */
	gaps: [{ from: 0, below: 0, is_held: false }],
	/**
	 * The exponents of the search range with trusted results; all 0 in mode "alone". Those with a
	 * small factor need no test, and are not counted.
	 */
	settled: countsByResult(0),
	/**
	 * How many of the resolved exponents this node has verified itself, by a test, by checking a proof
	 * or by dividing by a factor; and how many rest on what other keys say, double-checked or not.
	 */
	verified_here: 0,
	on_others_word: 0,
	/** The journals that this node stores, and the results in all of them. */
	journals: 0,
	records: 0,
	/** Null in mode "alone". */
	strip: nullable(STRIP_STATE),
	/**
	 * With a lease a node reserves blocks of neighbouring exponents, here called cells. At most 64
	 * leases are listed, this node's first. cells: the number of blocks. from: the lowest exponent.
	 * until: when the lease expires, unless it is renewed.
	 */
	leases: [{ key: "", cells: 0, from: 0, until: TIME }],
	/**
	 * The long tests that nodes have begun, including nodes that are switched off: at most 256, by
	 * ascending exponent. done: the share of the test, as its holder last published it. last_seen:
	 * the holder's latest sign of life. expires: when others take the exponent, unless the holder
	 * repeats the reservation; null for older nodes.
	 */
	reservations: [{ exponent: 0, key: "", done: 0, last_seen: TIME, expires: nullable(TIME) }],
	/** How many there are, listed or not. */
	reservation_count: 0,
	/**
	 * The number of keys that hold a lease, of blocks in all leases, and of blocks in this node's
	 * lease.
	 */
	keys_at_work: 0,
	cells_leased: 0,
	cells_held: 0,
	/** The number of other keys in each standing. */
	keys: { known: 0, stranger: 0, wrong: 0, forked: 0 },
	/**
	 * For how many exponents of the range the imported GIMPS lists have a factor, a test, or the
	 * bounds of earlier factoring; null without lists.
	 */
	listed: nullable({ factors: 0, tests: 0, bounds: 0 }),
};

export const LATEST_RESULTS = 10;

/** What the owner of a node wants to know first. */
const HUNT_STATE = {
	/** Whether the search is shared, and a test of this node takes over ten minutes. */
	has_long_tests: false,
	/** Why the node does not compute; null unless it is paused. */
	paused: nullable(""),
	/** Less than 24 with --hours. */
	hours_per_day: 24,
	/** The long tests that it is going to finish, running or not. done: from 0 to 1. */
	begun: [{ exponent: 0, is_check: false, done: 0 }],
	/** Whether it exits after its begun tests. */
	is_leaving: false,
	/**
	 * The latest ten results that it has computed and stored under its present key, newest first.
	 * value: the factor, or the residue.
	 */
	results: [{ exponent: 0, outcome: "composite" as "factor" | "composite" | "prime", value: "", timestamp: TIME }],
	/** The recent primes of its range that it has verified itself, by a test or by a proof. */
	primes: [0],
	/**
	 * The primes that members claim and that this node has not refuted: at most 16, new ones first.
	 * Known primes are listed only in its range. finder: null if that journal has not arrived.
	 * is_verified: by a test or a proof check of this node, whatever others say.
	 */
	claims: [
		{ exponent: 0, finder: nullable(""), is_own: false, is_new: false, is_verified: false, is_contradicted: false },
	],
	claims_omitted: 0,
	/** How many exponents have a result of a member that `results --export` has not written on this node. */
	unreported: 0,
	/** The problems that it has now, each with its cause. */
	warnings: [""],
};

export const NODE_STATE = {
	name: "",
	id: NUMBER_OR_NAN,
	port: NUMBER_OR_NAN,
	/** The node's public key: Ed25519, 43 characters of base64url. */
	key: "",
	version: "",
	/**
	 * When each peer was last seen, by its id. parseLike() cannot read an object with arbitrary keys,
	 * so reading.ts parses this field.
	 */
	peers: {} as Readonly<Record<string, number>>,
	/** Exponent of the largest Mersenne prime that this node knows. */
	biggest_prime: 0,
	/** The node that found it. */
	biggest_prime_sender: NUMBER_OR_NAN,
	msg_id: 0,
	awake: true,
	/** Decimal digits of 2^biggest_prime - 1. */
	biggest_prime_digits: NUMBER_OR_NAN,
	started: TIME,
	/** When the node was last reset; null if it was not reset since it started. */
	reset: nullable(TIME),
	links: [
		{
			peer: NUMBER_OR_NAN,
			direction: "accepted" as "dialled" | "accepted",
			/**
			 * punched: UDP with hole punching through the routers of both ends. relayed: through a third
			 * node that both can reach.
			 */
			way: "tcp" as "tcp" | "punched" | "relayed",
			/** HOST:PORT of the other end, or of the relay. Starts with "udp:" if the link is not TCP. */
			address: "",
			/** The key that the other end has proved to own. */
			key: nullable(""),
			/** Milliseconds of its fastest answer to a PING; null before the first. */
			round_trip: NUMBER,
			since: TIME,
			/** The name of the user if the peer is a browser, otherwise empty. */
			name: "",
		},
	],
	search: SEARCH_STATE,
	/** Absent for older nodes and for other programs. */
	...({ hunt: HUNT_STATE } as { readonly hunt?: typeof HUNT_STATE }),
	/** At most 64, this node first. Absent for older nodes and for other programs. */
	...({ members: [MEMBER_STATE] } as { readonly members?: (typeof MEMBER_STATE)[] }),
	/** Null unless the search is shared. Absent for older nodes and for other programs. */
	...({ club: nullable(CLUB_STATE) } as { readonly club?: typeof CLUB_STATE | null }),
	/** The latest claims of larger primes that could be neither confirmed nor refuted here. */
	unverified: [{ exponent: 0, originator: 0 }],
	/**
	 * The latest 64 primes that this node accepted, oldest first. timestamp: when this node accepted
	 * it.
	 */
	discoveries: [{ exponent: 0, finder: 0, timestamp: TIME }],
	/**
	 * The latest 64 primes of other nodes that a test of this node confirmed, oldest first. finder:
	 * null if unknown.
	 */
	confirmations: [{ exponent: 0, finder: NUMBER, timestamp: TIME }],
	/** Seconds of silence after which a peer is evicted. */
	stale_after: 10,
	/**
	 * Up to 64 nodes with which this node has exchanged messages since it started. The one that has
	 * been silent the longest is forgotten first.
	 */
	acquaintances: [
		{
			/** Null in the one entry for all connections whose node was not identified. */
			peer: NUMBER,
			/** When its last message arrived; null before the first. */
			heard: nullable(TIME),
			/**
			 * When it was evicted because it had been silent for too long; null if it was not evicted, or
			 * has returned.
			 */
			evicted: nullable(TIME),
			messages_received: 0,
			messages_sent: 0,
			/** Its protocol violations: the latest 16 kinds, newest last. */
			faults: [{ error: "", count: 1, last: TIME }],
		},
	],
};

export type NodeState = Immutable<typeof NODE_STATE>;
export type SearchState = NodeState["search"];
export type TestingState = SearchState["testing"][number];
export type StripState = NonNullable<SearchState["strip"]>;
export type StandingState = SearchState["standing"][number];
export type MemberState = Immutable<typeof MEMBER_STATE>;
export type HuntState = Immutable<typeof HUNT_STATE>;
export type ClubState = Immutable<typeof CLUB_STATE>;
export type ClubMember = ClubState["members"][number];
export type LinkState = NodeState["links"][number];
export type Discovery = NodeState["discoveries"][number];
export type Confirmation = NodeState["confirmations"][number];
export type Acquaintance = NodeState["acquaintances"][number];

/** The state of a node that does not search, or whose search cannot be observed. */
export const NO_SEARCH: SearchState = parseLike(SEARCH_STATE, null);

/** An entry of the message log: a message that was sent or received, or a protocol violation. */
export type LogEntry = MessageEntry | ErrorEntry;

export interface MessageEntry {
	readonly msg_type: string;
	readonly msg_id: number;
	readonly msg_forwarder: number;
	readonly msg_originator: number;
	readonly ttl: number;
	readonly data: number | null;
	readonly msg_originator_addr?: string;
	/** What the message is about, in words. Absent for messages of the base protocol. */
	readonly about?: string;
	readonly timestamp: number;
	/** Present on received messages only. */
	readonly received?: true;
	/** The node at the other end of the link. */
	readonly peer: number;
	/** Present only if this node had received the message before, or had created it. */
	readonly duplicate?: true;
}

interface ErrorEntry {
	readonly error: string;
	readonly timestamp: number;
	readonly received: true;
	readonly peer?: number;
}

/** What one node saw of a prime or a test broadcast. merge-finds.ts merges these reports. */
export interface SeenFind {
	readonly exponent: number;
	/** The finder according to this node; null until this node has accepted the prime. */
	readonly finder: number | null;
	/**
	 * When this node accepted the prime, found it itself, or started the test broadcast; null if it
	 * has not.
	 */
	readonly agreed: number | null;
	/**
	 * Whether this node confirmed another node's prime by a test. If a test would take too long, it
	 * relies on the list of known primes.
	 */
	readonly tested: boolean;
	/** The PRIME messages about it that this node sent and received, oldest first. */
	readonly messages: readonly MessageEntry[];
	/** Only for test broadcasts: "ORIGINATOR:MSG_ID". */
	readonly rumour?: string;
}

/** The answer of GET /finds. */
export interface SeenFinds {
	/**
	 * Increases with each change. It starts at the current time in milliseconds, so that it also
	 * increases across restarts.
	 */
	readonly revision: number;
	readonly finds: readonly SeenFind[];
	/**
	 * Test broadcasts, which are PRIME messages about 2^2 - 1. Also the PRIMEs about it with which
	 * nodes introduce themselves on new links.
	 */
	readonly rumours?: readonly SeenFind[];
	/** The time on the node's clock, from which a dashboard can tell whether that clock is wrong. */
	readonly now?: number;
}

export interface NodeView {
	state(): NodeState;
	/**
	 * Returns the latest primes and test broadcasts whose records have changed after the given
	 * revision; with 0 all of them.
	 */
	finds(after: number): SeenFinds;
	/** Returns the latest 200 entries, preceded by up to 50 older PRIME messages. Oldest first. */
	messageLog(): readonly LogEntry[];
	counters(): NodeCounters;
	/**
	 * The id of the latest log entry, as BOOT-SEQUENCE. BOOT changes with each start of the node, and
	 * SEQUENCE counts the entries.
	 */
	lastEntryId(): string;
	/** Calls the listener with each new log entry. Returns the function that unsubscribes. */
	onEntry(listener: (entry: LogEntry) => void): () => void;
}

export interface NodeControl {
	sleep(): void;
	wakeUp(): void;
	reset(): void;
	/**
	 * Starts a test broadcast that travels `hops` hops (null: as far as a prime). Returns its msg_id,
	 * or null if it could not be sent.
	 */
	rumour(hops: number | null): number | null;
}

export interface ClusterState {
	readonly nodes: readonly ClusterNode[];
	/** Added to the latency of each message. */
	readonly delay_ms: number;
	/**
	 * A pause holds back messages and suspends the nodes' timers. In a cluster of users' programs,
	 * the timers keep running, and PINGs and PONGs pass.
	 */
	readonly is_paused: boolean;
	/**
	 * The number of messages that the pause holds back; null if the cluster is not paused, or no node
	 * has reported yet.
	 */
	readonly under_way: number | null;
	/** Pairs of nodes between which no message arrives, the lower id first. */
	readonly cut: readonly (readonly [number, number])[];
	/** Only in a class: a cluster whose nodes are the programs of students. */
	readonly lesson?: Lesson;
	/** Only with --respond. */
	readonly assignment?: AssignmentState;
}

/** The file that all nodes of a cluster run. */
export interface AssignmentState {
	readonly file: string;
	/** What the exercise's checker says of the saved version; null while that is being checked. */
	readonly report: {
		/** The rules of the original exercise hold. */
		readonly finished: boolean;
		/** For example "3 of 8 rules hold". */
		readonly verdict: string;
		/** `status` is "holds", "fails", or "waits" for a rule that cannot be checked yet. */
		readonly rules: readonly {
			readonly id: string;
			readonly text: string;
			readonly status: string;
			readonly is_bonus: boolean;
		}[];
		/** The error with its file and line, or else the rule to work on next. */
		readonly heading: string;
		readonly is_error: boolean;
		readonly details: readonly { readonly label: string; readonly text: string }[];
		readonly hints: readonly string[];
	} | null;
	/** What the nodes have met since they last read the file. `at` is FILE:LINE, or only FILE. */
	readonly errors: readonly {
		readonly at: string;
		readonly reason: string;
		readonly is_at_load: boolean;
		readonly nodes: readonly number[];
	}[];
}

export interface Lesson {
	/** The command that a student types to join. */
	readonly invitation: string;
	readonly students: readonly Student[];
}

export interface Student {
	readonly id: number;
	readonly name: string;
	/**
	 * The highest level up to which the student's node passes the judge, which tests conformance to
	 * the protocol; 0: none yet.
	 */
	readonly level: number;
	/**
	 * starting: nothing listens yet. listening: not judged, since the student runs our own daemon.
	 * judging: the judge is at work. judged: see `next`. flooding: the node sends far too many
	 * messages and is slowed down. ended: the program ended, see `last_words`. away: the student
	 * left.
	 */
	readonly condition: "starting" | "listening" | "judging" | "judged" | "flooding" | "ended" | "away";
	/** When `condition` began. */
	readonly since: number;
	/** The first rule that the node breaks; "" if it breaks none, or was not judged yet. */
	readonly next: string;
	/**
	 * For a student in a browser: whether each rule on the student's page holds. Empty for a program.
	 */
	readonly rules: readonly boolean[];
	/** The student's best score in the challenge, in messages per prime; 0 for none. */
	readonly score: number;
	/** How the program ended, with the last lines that it wrote to stderr; "" while it runs. */
	readonly last_words: string;
}

export interface ClusterNode {
	readonly id: number;
	/** null while its process does not run. */
	readonly pid: number | null;
	/** When the cluster will restart it; null if no restart is planned. */
	readonly starts_at: number | null;
	/** When it ended; null while it runs, and before its first start. */
	readonly ended_at: number | null;
	/** The last lines that it wrote to stderr. Absent while it runs, or if it wrote nothing. */
	readonly last_words?: string;
}

export const MAX_DELAY_MS = 1_000;

export interface ClusterControl {
	state(): ClusterState;
	/** Returns the function that unsubscribes. */
	onChange(listener: () => void): () => void;
	/** Delays every message by this time, from 0 to MAX_DELAY_MS. */
	delay(ms: number): void;
	pause(): void;
	resume(): void;
	/**
	 * While paused: delivers the messages that were sent, but not the answers to them. If there are
	 * none, suspended timers that are due run.
	 */
	step(): void;
	/** This command and those below return false if they had no effect. */
	kill(node: number): boolean;
	start(node: number): boolean;
	add(): boolean;
	cut(one: number, other: number): boolean;
	mend(one: number, other: number): boolean;
}

/** The commands for a cluster and their arguments, as in POST /cluster/cut/5001/5002. */
export const CLUSTER_COMMANDS = {
	delay: ["MS"],
	pause: [],
	step: [],
	resume: [],
	kill: ["NODE"],
	start: ["NODE"],
	add: [],
	cut: ["NODE", "NODE"],
	mend: ["NODE", "NODE"],
} as const satisfies Partial<Record<keyof ClusterControl, readonly string[]>>;

/**
 * The HTTP endpoints of a node, and the method of each. The node serves them at /ENDPOINT, and a
 * dashboard forwards requests for /PORT/ENDPOINT to it.
 */
export const NODE_ENDPOINTS = {
	state: "GET",
	message_log: "GET",
	finds: "GET",
	healthz: "GET",
	events: "GET",
	metrics: "GET",
	sleep: "POST",
	wake_up: "POST",
	reset: "POST",
	rumour: "POST",
} as const;

export type NodeEndpoint = keyof typeof NODE_ENDPOINTS;

export function isNodeEndpoint(name: string): name is NodeEndpoint {
	return Object.hasOwn(NODE_ENDPOINTS, name);
}

/**
 * The counters of a daemon. Each row has the name in /metrics (after "gimps_node_"), the help text,
 * and the label if the counter is broken down by one.
 */
export const COUNTERS = {
	duplicates: ["duplicate_messages_total", "Messages received that had been seen before."],
	evictions: ["evictions_total", "Peers evicted because they were silent for too long."],
	links_opened: ["links_opened_total", "Connections on which the peer identified itself."],
	links_closed: ["links_closed_total", "Connections that ended, whether or not the peer had identified itself."],
	bytes_received: ["received_bytes_total", "Bytes received from peers."],
	bytes_sent: ["sent_bytes_total", "Bytes sent to peers."],
	pairs_relayed: ["relayed_pairs_total", "Pairs of nodes that were connected through this node."],
	bytes_relayed: ["relayed_bytes_total", "Bytes relayed between other nodes."],
	primes_found: ["primes_found_total", "Mersenne primes that this node found by its own search."],
	primes_confirmed: ["primes_confirmed_total", "Mersenne primes of other nodes that a test of this node confirmed."],
	claims_refuted: ["claims_refuted_total", "Claimed primes that a test or the list of known primes refuted."],
	pages_written: ["pages_written_total", "Signed batches of results that this node added to its own journal."],
	pages_taken: ["pages_taken_total", "Signed batches of other nodes' journals that were stored here."],
	pages_refused: [
		"pages_refused_total",
		"Signed batches refused, for example for a wrong signature or for not continuing their journal.",
	],
	disputes: ["disputes_total", "Exponents for which nodes reported different results."],
	checks_done: ["checks_total", "Tests of exponents that already had a result of another node."],
	tests_done: ["tests_total", "Tests completed."],
	squarings: ["squarings_total", "Squarings computed."],
	compute_seconds: ["compute_cpu_seconds_total", "Processor time of the compute processes."],
	messages_received: ["messages_received_total", "Messages received, by type.", "type"],
	messages_sent: ["messages_sent_total", "Messages sent, by type.", "type"],
	messages_dropped: ["messages_dropped_total", "Messages dropped because too many arrived, by type.", "type"],
	faults: ["faults_total", "Protocol violations of peers, by reason.", "reason"],
	connections_refused: ["connections_refused_total", "Connections refused, by reason.", "reason"],
	log_lines_dropped: ["log_lines_dropped_total", "Log lines that were not written, by reason.", "reason"],
} as const satisfies Readonly<Record<string, readonly [metric: string, help: string, label?: string]>>;

/** A number for each counter; for a counter with a label, a number for each value of the label. */
export type NodeCounters = {
	-readonly [Name in keyof typeof COUNTERS]: (typeof COUNTERS)[Name]["length"] extends 3
		? Record<string, number>
		: number;
};

export function countersAtStart(): NodeCounters {
	const rows = Object.entries<readonly [string, string, string?]>(COUNTERS);
	return Object.fromEntries(rows.map(([name, [, , label]]) => [name, label === undefined ? 0 : {}])) as NodeCounters;
}
