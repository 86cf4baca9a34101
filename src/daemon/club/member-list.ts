// Maintains the `members` field of GET /state: the nodes that take part in a shared search, each identified by its
// public key. It also logs when a member's name becomes known, or when the others search a distant range.
import type { NodeConfig } from "../../options/options.ts";
import type { MemberState } from "../../status/node-state.ts";
import { KNOWN_EXPONENTS } from "../../common/known-primes.ts";
import { memberNames } from "../../common/member-names.ts";
import type { LinkStatus } from "../../protocol/status.ts";
import { blockOf } from "../../search/blocks.ts";
import type { KeyStatus, SharedStatus } from "../../search/shared/status.ts";
import type { Sources } from "../state/sources.ts";
import { shortKey } from "../logging/log-lines.ts";
import type { Club } from "./club.ts";
import type { Machine } from "./roster.ts";
import { STANDINGS } from "../state/search-state.ts";

export const MEMBERS_INTERVAL_MS = 2_000;
const MAX_MEMBERS = 64;
/**
 * The order in which members are listed. Anybody can create untrusted keys, so they must not crowd out trusted ones.
 */
const ORDER: readonly KeyStatus["trust"][] = ["own", "trusted", "untrusted", "rejected", "forked"];
/**
 * When ranges are compared, a search without --to is treated as extending at least to this exponent, which it soon
 * reaches.
 */
const SOON_REACHED = 500_000;

type Range = Pick<NodeConfig, "from" | "to">;

export class Members {
	readonly #node: Sources;
	readonly #config: NodeConfig;
	readonly #club: Club;
	/** The members by public key, as of the last update. `peer` is the id of the key's node, if it is known. */
	#members = new Map<
		string,
		{ readonly state: Omit<MemberState, "is_connected">; readonly peer: number | null; readonly label: string }
	>();
	#hasWarned = false;
	/** Whether onTimer() skipped an update, which list() must then perform. */
	#isStale = false;
	#linkChanges = 0;

	constructor(node: Sources, config: NodeConfig, club: Club) {
		this.#node = node;
		this.#config = config;
		this.#club = club;
	}

	/** Lists the members, with their counts as of the last update and their current connection state. */
	list(links: readonly LinkStatus[]): MemberState[] {
		if (this.#isStale) this.update();
		const connected = new Set(links.map(({ provedKey }) => provedKey));
		return Array.from(this.#members, ([key, { state }]) => ({ ...state, is_connected: connected.has(key) }));
	}

	/**
	 * Updates the member list. A node without peers has no member events to log, so it defers the update until the list
	 * is read.
	 */
	onTimer(): void {
		const { links_opened: opened, links_closed: closed } = this.#node.recorder.messageLog.counts;
		const isAlone = this.#node.transport.stats().links === 0 && opened + closed === this.#linkChanges;
		this.#linkChanges = opened + closed;
		if (isAlone) this.#isStale = true;
		else this.update();
	}

	update(): void {
		this.#isStale = false;
		const observed = this.#club.observe();
		if (observed === null) return;
		const { machines, shared } = observed;
		this.#updateList(machines);
		this.#club.report(observed);
		const distant = this.#hasWarned || this.#config.workers === 0 ? null : distantWork(shared, this.#config);
		if (distant === null) return;
		this.#hasWarned = true;
		const hint = "to search together, all nodes need the same --from and --to, or the same invitation";
		this.#node.recorder.write("range-apart", { from: this.#config.from, others: distant, hint });
	}

	#updateList(machines: readonly Machine[]): void {
		const { labels, recorder } = this.#node;
		const previous = this.#members;
		this.#members = new Map();
		const listed = ORDER.flatMap((wanted) => machines.filter(({ trust }) => trust === wanted)).slice(0, MAX_MEMBERS);
		const nameOf = memberNames(listed);
		for (const { key, id: peer, trust, name, tests, factors, checks, lastContact } of listed) {
			const old = previous.get(key);
			const state = {
				key: shortKey(key),
				name,
				label: labels.ofKey(key),
				id: peer,
				state: STANDINGS[trust],
				tests,
				factors,
				checks,
				last_contact: lastContact,
			};
			const label = nameOf(key);
			this.#members.set(key, { state, peer, label });
			const isChanged = label !== old?.label || peer !== old.peer;
			if (trust !== "own" && name !== "" && isChanged) recorder.write("member-named", { key, peer, member: label });
		}
	}
}

/**
 * Detects that all other nodes work far from this node's range: below half its start or above twice its end. Returns
 * one of their exponents, or null otherwise. It uses leases and reservations, so it works for all releases.
 */
export function distantWork(
	{ keys, leases, reservations, frontier }: Pick<SharedStatus, "keys" | "leases" | "reservations" | "frontier">,
	{ from, to }: Range,
): number | null {
	const ownKey = keys.find(({ trust }) => trust === "own")?.key;
	// Ignore leases on blocks that contain a known prime: a node that has finished its range takes one just to verify
	// that prime.
	const isCheck = (start: number): boolean => frontier === null && hasKnownPrime(start);
	const exponents = [
		...leases.flatMap(({ key, blocks }) => (key === ownKey ? [] : blocks.filter((start) => !isCheck(start)))),
		...reservations.flatMap(({ key, exponent }) => (key === ownKey ? [] : [exponent])),
	];
	const end = to ?? Math.max(frontier ?? from, SOON_REACHED);
	return exponents.every((exponent) => exponent < from / 2 || exponent > 2 * end) ? (exponents[0] ?? null) : null;
}

function hasKnownPrime(start: number): boolean {
	const { end } = blockOf(start);
	return KNOWN_EXPONENTS.values().some((exponent) => exponent >= start && exponent < end);
}
