// Detects machines that were cloned with their data folder, and so have the same key and id. Each --lan node picks a
// random "run" token when it starts. A node with two addresses has one token, and a restarted node has two in
// succession, so only clones have two at the same time. This file does no I/O.
import { dropOldest } from "../../common/drop-oldest.ts";
import { MIN_KEY_DERIVED_ID } from "../../protocol/links/key-proof.ts";

/**
 * How long two processes with the same node id must be seen side by side to count as clones. A brief overlap is normal
 * after a restart, when the old process's last messages may be read late.
 */
const MIN_OVERLAP_MS = 2_000;
/**
 * How long a clone warning is shown. Clones displace each other's links, and then wait up to 30 s before they redial.
 */
const SHOWN_MS = 35_000;
/** How long a peer's report of a clone is shown. The peer repeats it with every PING, PONG and PRIME. */
const REPORT_SHOWN_MS = 15_000;
const MAX_IDS = 1_024;
const MAX_RUNS_PER_ID = 64;
const MAX_WARNINGS = 5;

interface Run {
	readonly host: string;
	readonly firstAt: number;
	readonly lastAt: number;
}

export class Clones {
	readonly #ownId: number;
	readonly #now: () => number;
	readonly #onFound: (id: number, hint: string) => void;
	readonly #runs = new Map<number, Map<string, Run>>();
	readonly #found = new Map<number, { readonly hosts: readonly string[]; readonly until: number }>();

	constructor(ownId: number, now: () => number, onFound: (id: number, hint: string) => void) {
		this.#ownId = ownId;
		this.#now = now;
		this.#onFound = onFound;
	}

	onRunSeen(id: number, token: string, host: string): void {
		// Skip ids that are not derived from a key, because nodes with the same --id need not be clones. Such conflicts are
		// reported by protocol/links/id-conflicts.ts.
		if (id < MIN_KEY_DERIVED_ID) return;

		const now = this.#now();
		const runs = this.#runs.get(id) ?? new Map<string, Run>();
		const run = { host, firstAt: runs.get(token)?.firstAt ?? now, lastAt: now };
		dropOldest(runs.set(token, run), MAX_RUNS_PER_ID);
		dropOldest(this.#runs.set(id, runs), MAX_IDS);

		const overlaps = ({ firstAt, lastAt }: Run): boolean =>
			Math.min(now - firstAt, lastAt - run.firstAt) >= MIN_OVERLAP_MS;
		const other = runs.values().find((each) => each !== run && now < each.lastAt + SHOWN_MS && overlaps(each));
		if (other !== undefined) this.#record(id, [host, other.host].toSorted(), other.lastAt + SHOWN_MS);
	}

	/** Records a peer's report that this node's id is in use on both of these hosts. */
	onReported(hosts: readonly string[]): void {
		this.#record(this.#ownId, hosts, this.#now() + REPORT_SHOWN_MS);
	}

	/** Two hosts that are using this id; undefined if it has no clone. */
	hostsOf(id: number): readonly string[] | undefined {
		const found = this.#found.get(id);
		return found !== undefined && this.#now() < found.until ? found.hosts : undefined;
	}

	warnings(): string[] {
		const current = [...this.#found.values()].filter(({ until }) => this.#now() < until);
		return current.slice(0, MAX_WARNINGS).map(({ hosts }) => `A data folder was copied: ${hintFor(hosts)}.`);
	}

	#record(id: number, hosts: readonly string[], until: number): void {
		if (!this.#found.has(id)) this.#onFound(id, hintFor(hosts));
		dropOldest(this.#found.set(id, { hosts, until }), MAX_IDS);
	}
}

function hintFor(hosts: readonly string[]): string {
	return `the nodes at ${hosts.join(" and ")} have the same key and id; restart one of them with a new, empty --data-dir`;
}
