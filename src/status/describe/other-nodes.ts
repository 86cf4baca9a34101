// Combines what nodes report about each other, for `gimps-node status` and the dashboard.
import { MAX_READABLE_ID, memberNames } from "../../common/member-names.ts";
import type { ShownState } from "../reading.ts";

/**
 * The reservations that `reporter` knows, without the tests that are running in one of `states`. `holder` is a node's
 * label if one is known.
 */
export function otherReservations(reporter: ShownState, states: readonly ShownState[]) {
	const nameOf = memberNames(reporter.members);
	return reporter.search.reservations.flatMap((reservation) => {
		const { key, exponent } = reservation;
		const node = states.find((state) => key !== "" && state.key.startsWith(key));
		if (node?.search.testing.some((test) => test.exponent === exponent) === true) return [];

		const isConnected = key !== "" && [...reporter.ways.values()].some((link) => link.key.startsWith(key));
		const label = (node ?? reporter.members?.find((member) => member.key === key))?.label;
		return { ...reservation, isConnected, holder: label || nameOf(key) };
	});
}

/** The node of the shared search with the most results. */
export function bestInformed(states: readonly ShownState[]): ShownState | undefined {
	const inSharedSearch = states.filter(({ reported, search }) => reported.has("search.settled") && search.isShared);
	return inSharedSearch.toSorted((a, b) => b.search.records - a.search.records)[0];
}

/** A connected peer's display name; undefined if it would add nothing to the peer's id. */
export function nameOfPeer({ members = [], ways }: ShownState, peer: number): string | undefined {
	const key = ways.get(peer)?.key.slice(0, 8);
	const member = members.find((each) => each.key === key);
	if (member === undefined || (member.name === "" && peer <= MAX_READABLE_ID)) return undefined;
	return memberNames(members)(member.key);
}
