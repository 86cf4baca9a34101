// The members of a shared search: their list for the node's state, and the events about them.
import type { NodeConfig } from "../../config/options.ts";
import type { MemberState } from "../../http/contract.ts";
import { memberNames } from "../../http/member-names.ts";
import type { LinkStatus } from "../../protocol/status.ts";
import { idOfKey } from "../../protocol/links/key-proof.ts";
import type { KeyStatus, SharedStatus } from "../../search/shared/status.ts";
import type { DaemonNode } from "../create-node.ts";
import { unixSeconds } from "../../peer/system-clock.ts";
import { shortKey } from "../../reports/log-lines.ts";
import { STANDINGS } from "./search-state.ts";

export const MEMBERS_INTERVAL_MS = 2_000;
const MAX_MEMBERS = 64;
/** Anybody can make untrusted keys, which must not crowd out the others. */
const ORDER: readonly KeyStatus["trust"][] = ["own", "trusted", "untrusted", "rejected", "forked"];
/** A search without an end is taken to reach at least this exponent soon. */
const SOON_REACHED = 500_000;

type Range = Pick<NodeConfig, "from" | "to">;

export class Members {
	readonly #node: DaemonNode;
	readonly #config: NodeConfig;
	readonly #ownName: string;
	/** By key, as of the last update. `peer` is the id of the key's node, if it is known. */
	#members = new Map<
		string,
		{ readonly state: Omit<MemberState, "is_connected">; readonly peer: number | null; readonly label: string }
	>();
	#hasWarned = false;

	constructor(node: DaemonNode, config: NodeConfig, ownName: string) {
		this.#node = node;
		this.#config = config;
		this.#ownName = ownName;
	}

	/** The counts are those of the last update. A connection that has ended since is not reported. */
	list(links: readonly LinkStatus[]): MemberState[] {
		const connected = new Set(links.map(({ provedKey }) => provedKey));
		return Array.from(this.#members, ([key, { state }]) => ({ ...state, is_connected: connected.has(key) }));
	}

	update(): void {
		const { core, clock, recorder } = this.#node;
		const shared = core.sharedStatus(clock.now());
		if (shared === null) return;
		this.#updateList(shared.keys);
		const distant = this.#hasWarned || this.#config.workers === 0 ? null : distantWork(shared, this.#config);
		if (distant === null) return;
		this.#hasWarned = true;
		const hint = "to search together, all need the same --from and --to, or the same invitation";
		recorder.write("range-apart", { from: this.#config.from, others: distant, hint });
	}

	#updateList(keys: readonly KeyStatus[]): void {
		const { core, clock, database, recorder } = this.#node;
		const { links, peers } = core.status();
		const now = unixSeconds(clock.now());
		const previous = this.#members;
		this.#members = new Map();
		// A peer that has published nothing yet is a member too.
		const trustByKey = new Map(keys.map(({ key, trust }) => [key, trust]));
		for (const { provedKey } of links) {
			if (provedKey !== null && !trustByKey.has(provedKey)) trustByKey.set(provedKey, "untrusted");
		}
		const listed = ORDER.flatMap((wanted) => [...trustByKey].filter(([, trust]) => trust === wanted))
			.slice(0, MAX_MEMBERS)
			.map(([key, trust]) => ({ key, trust, name: database.summaries.get(key)?.name ?? "" }))
			.map((member) =>
				member.trust === "own" ? { ...member, name: this.#config.name ?? (member.name || this.#ownName) } : member,
			);
		const nameOf = memberNames(listed);
		for (const { key, trust, name } of listed) {
			const { tests = 0, factors = 0, checks = 0, time = 0 } = database.summaries.get(key) ?? {};
			const old = previous.get(key);
			const isOwn = trust === "own";
			const link = links.find(({ provedKey }) => provedKey === key);
			const seenAt = peers.find(({ id }) => id === link?.peer)?.lastSeenAt;
			const lastMessage = seenAt === undefined ? 0 : unixSeconds(seenAt);
			// A batch that is dated in the future says nothing about when its owner was there.
			const lastContact = Math.max(lastMessage, time <= now ? time : 0, old?.state.last_contact ?? 0);
			const peer = link?.peer ?? old?.peer ?? (this.#config.join === null ? null : idOfKey(key));
			const state = {
				key: shortKey(key),
				name,
				state: STANDINGS[trust],
				tests,
				factors,
				checks,
				last_contact: isOwn ? now : lastContact || null,
			};
			const label = nameOf(key);
			this.#members.set(key, { state, peer, label });
			const isChanged = label !== old?.label || peer !== old.peer;
			if (!isOwn && name !== "" && isChanged) recorder.write("member-named", { key, peer, member: label });
		}
	}
}

/**
 * If all other keys work below half of this node's range or above twice it, returns one of their
 * exponents. Leases and reservations show that for nodes of all releases.
 */
export function distantWork(
	{ keys, leases, reservations, frontier }: Pick<SharedStatus, "keys" | "leases" | "reservations" | "frontier">,
	{ from, to }: Range,
): number | null {
	const ownKey = keys.find(({ trust }) => trust === "own")?.key;
	const exponents = [
		...leases.flatMap(({ key, blocks }) => (key === ownKey ? [] : blocks)),
		...reservations.flatMap(({ key, exponent }) => (key === ownKey ? [] : [exponent])),
	];
	const end = to ?? Math.max(frontier ?? from, SOON_REACHED);
	return exponents.every((exponent) => exponent < from / 2 || exponent > 2 * end) ? (exponents[0] ?? null) : null;
}
