// Describes the addresses that a node dials, for `gimps-node status` and the dashboard.
import type { ShownState } from "../reading.ts";
import { formatTime, type OverviewTable } from "./overview-parts.ts";

/** One line for each entry of --peers that is not connected and has not left, with its diagnosis. */
export function describeMissingPeers({ addresses = [], awake, linked, name }: ShownState): string[] {
	// Finding our own address in --peers is normal if all machines share one list. Report it only if this node has no
	// peers and the address does not match the node's name.
	const isSeed = (address: string): boolean => linked.length > 0 || address.split(/[.:]/)[0] === name.toLowerCase();
	return addresses
		.filter(({ source, state, has_left: hasLeft }) => source === "configured" && state !== "connected" && !hasLeft)
		.filter(({ address, cause }) => cause !== "self" || !isSeed(address))
		.map(
			({ address, hint }) =>
				`${address}: ${awake ? (hint ?? "still connecting, so the cause is not known yet") : "this node is asleep"}`,
		);
}

export function addressTable({ addresses, label }: ShownState): OverviewTable {
	const rows = (addresses ?? []).map(({ address, source, state, last_seen: lastSeen, cause, hint }) => ({
		cells: [
			address,
			source,
			cause === "self" ? "this node" : cause === "unstable" ? cause : state,
			state === "connected" ? "now" : lastSeen === null ? "never" : formatTime(lastSeen),
			hint ?? "",
		],
	}));
	const whyEmpty = addresses === undefined ? "This node does not report its addresses." : "None are known.";
	return {
		title: `Addresses of ${label}`,
		columns: ["Address", "Source", "State", "Last seen", "Last failure"],
		rows,
		notes: rows.length === 0 ? [whyEmpty] : [],
	};
}
