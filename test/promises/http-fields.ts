// The HTTP fields of the last release, as types. Other programs read them, so the present version
// must still have each of them with the same type. promises.test.ts runs the type checker on this
// file. At each release the types are copied from the declarations of src/http/contract.ts.
import type * as Current from "../../src/http/contract.ts";
import type { Immutable } from "../../src/http/schema.ts";

export const state = (current: Current.NodeState): Immutable<State> => current;
export const entry = (current: Current.LogEntry): MessageEntry | ErrorEntry => current;
export const finds = (current: Current.SeenFinds): SeenFinds => current;
export const cluster = (current: Current.ClusterState): ClusterState => current;

interface State {
	name: string;
	id: number;
	port: number;
	key: string;
	version: string;
	peers: Readonly<Record<string, number>>;
	biggest_prime: number;
	biggest_prime_sender: number;
	msg_id: number;
	awake: boolean;
	biggest_prime_digits: number;
	started: number;
	reset: number | null;
	links: {
		peer: number;
		direction: "dialled" | "accepted";
		way: "tcp" | "punched" | "relayed";
		address: string;
		key: string | null;
		round_trip: number | null;
		since: number;
		name: string;
	}[];
	search: {
		workers: number;
		testing: {
			exponent: number;
			iteration: number;
			iterations: number;
			ms_per_iteration: number;
			eta: number;
			purpose: "search" | "check" | "claim";
			stage: "TF" | "P-1" | "P-1 stage 2" | "LL" | "PRP" | "confirmation";
			done: number;
			to_go: number;
		}[];
		above: number | null;
		next_look: number | null;
		tests_done: number;
		squarings_done: number;
		checks_done: number;
		share_done_twice: number;
		mode: "shared" | "alone";
		from: number;
		to: number | null;
		frontier: number | null;
		tests_per_second: number;
		squarings_per_second: number;
		network_tests_per_second: number;
		network_squarings_per_second: number;
		standing: {
			key: string;
			pages: number;
			records: number;
			state: "own" | "known" | "stranger" | "wrong" | "forked";
			confirmed?: number;
			confirmed_needed?: number;
		}[];
		gaps: {
			from: number;
			below: number;
			is_held: boolean;
		}[];
		settled: {
			factored: number;
			tested: number;
			double_checked: number;
			disputed: number;
			primes: number;
		};
		journals: number;
		records: number;
		strip: {
			factored: number[];
			tested: number[];
			double_checked: number[];
			disputed: number[];
			primes: number[];
			scale: "linear" | "log";
			bounds: number[];
			open: number[];
			holders: number[][];
		} | null;
		leases: {
			key: string;
			cells: number;
			from: number;
			until: number;
		}[];
		keys_at_work: number;
		cells_leased: number;
		cells_held: number;
		keys: {
			known: number;
			stranger: number;
			wrong: number;
			forked: number;
		};
		listed: {
			factors: number;
			tests: number;
			bounds: number;
		} | null;
	};
	unverified: {
		exponent: number;
		originator: number;
	}[];
	discoveries: {
		exponent: number;
		finder: number;
		timestamp: number;
	}[];
	confirmations: {
		exponent: number;
		finder: number | null;
		timestamp: number;
	}[];
	stale_after: number;
	acquaintances: {
		peer: number | null;
		heard: number | null;
		evicted: number | null;
		messages_received: number;
		messages_sent: number;
		faults: {
			error: string;
			count: number;
			last: number;
		}[];
	}[];
}

interface MessageEntry {
	readonly msg_type: string;
	readonly msg_id: number;
	readonly msg_forwarder: number;
	readonly msg_originator: number;
	readonly ttl: number;
	readonly data: number | null;
	readonly msg_originator_addr?: string;
	readonly about?: string;
	readonly timestamp: number;
	readonly received?: true;
	readonly peer: number;
	readonly duplicate?: true;
}

interface ErrorEntry {
	readonly error: string;
	readonly timestamp: number;
	readonly received: true;
	readonly peer?: number;
}

interface SeenFind {
	readonly exponent: number;
	readonly finder: number | null;
	readonly agreed: number | null;
	readonly tested: boolean;
	readonly messages: readonly MessageEntry[];
	readonly rumour?: string;
}

interface SeenFinds {
	readonly revision: number;
	readonly finds: readonly SeenFind[];
	readonly rumours?: readonly SeenFind[];
	readonly now?: number;
}

interface ClusterState {
	readonly nodes: readonly ClusterNode[];
	readonly delay_ms: number;
	readonly is_paused: boolean;
	readonly under_way: number | null;
	readonly cut: readonly (readonly [number, number])[];
	readonly lesson?: Lesson;
}

interface Lesson {
	readonly invitation: string;
	readonly students: readonly Student[];
}

interface Student {
	readonly id: number;
	readonly name: string;
	readonly level: number;
	readonly condition: "starting" | "listening" | "judging" | "judged" | "flooding" | "ended" | "away";
	readonly since: number;
	readonly next: string;
	readonly last_words: string;
}

interface ClusterNode {
	readonly id: number;
	readonly pid: number | null;
	readonly starts_at: number | null;
	readonly ended_at: number | null;
	readonly last_words?: string;
}
