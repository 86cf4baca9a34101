// The one model of a node's state. collect/ computes it, and describe/ puts it into words. `status`,
// GET /state, the page, the metrics and the log's summary only render it. The field names are part of
// the public API. Timestamps are Unix seconds.
//
// NODE_STATE is an example object, from which common/schema.ts derives the type, the defaults and a
// parser. In such an example `[0]` means a list of numbers, NUMBER a number or null, and TIME a
// timestamp.
import { type Immutable, parseLike, nullable, NUMBER, NUMBER_OR_NAN, TIME } from "../../common/schema.ts";
import { ACQUAINTANCE, CONFIRMATION, DISCOVERY, TESTING_STATE } from "../logging/observations.ts";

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

/** What to show people for a node, as in "5001 Cole" (common/member-names.ts). Absent for older nodes. */
const LABEL: { readonly label?: string } = { label: "" };
const FINDER_LABEL: { readonly finder_label?: string | null } = { finder_label: nullable("") };

/** A key that takes part in the shared search. */
const MEMBER_STATE = {
	/** The first eight characters, as in `standing`, `leases` and `reservations`. */
	key: "",
	/** The name that the key has signed; empty if none. Two members may choose the same. */
	name: "",
	...LABEL,
	/** The id of its node; null if that is unknown. Absent for older nodes. */
	...({ id: NUMBER } as { readonly id?: number | null }),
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
 * What a machine of a club is doing. working: it holds a lease or a reservation, or searches without
 * one, as among the smallest exponents. idle: none of that was seen, although its range is not done.
 * relaying: it has no workers. silent: it is neither connected nor renews a lease, and has not said
 * that it leaves. rejected: its key is "wrong" or "forked".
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
			...LABEL,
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
	reservations: [{ exponent: 0, member: "", ...LABEL, activity: "silent" as Activity, done: 0, expires: TIME }],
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
		{
			exponent: 0,
			finder: nullable(""),
			...FINDER_LABEL,
			is_own: false,
			is_new: false,
			is_verified: false,
			is_contradicted: false,
		},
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
	/** Its label; null for 2^2 - 1, which nobody has found. */
	...FINDER_LABEL,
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
	discoveries: [DISCOVERY],
	/**
	 * The latest 64 primes of other nodes that a test of this node confirmed, oldest first. finder:
	 * null if unknown.
	 */
	confirmations: [CONFIRMATION],
	/** Seconds of silence after which a peer is evicted. */
	stale_after: 10,
	/**
	 * Up to 64 nodes with which this node has exchanged messages since it started. The one that has
	 * been silent the longest is forgotten first.
	 */
	acquaintances: [ACQUAINTANCE],
};

export type NodeState = Immutable<typeof NODE_STATE>;
export type SearchState = NodeState["search"];
export type StripState = NonNullable<SearchState["strip"]>;
export type StandingState = SearchState["standing"][number];
export type MemberState = Immutable<typeof MEMBER_STATE>;
export type HuntState = Immutable<typeof HUNT_STATE>;
export type ClubState = Immutable<typeof CLUB_STATE>;
export type ClubMember = ClubState["members"][number];
export type LinkState = NodeState["links"][number];

/** The state of a node that does not search, or whose search cannot be observed. */
export const NO_SEARCH: SearchState = parseLike(SEARCH_STATE, null);
