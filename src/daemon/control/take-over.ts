// The answer to `drop --take-over`: this node tests exponents that a member who has gone still
// reserves. Nobody else has to agree, since other nodes leave a reserved exponent alone anyway.
import { type Answer, refuse, say } from "../../control/channel.ts";
import { formatShare } from "../../state/reading.ts";
import type { DaemonNode } from "../create-node.ts";
import type { ClubView } from "../../state/collect/club.ts";
import { type Machine, machineLabels, machineNames } from "../../state/collect/roster.ts";

/** `target` is an exponent, or a member as `status` names it. */
export function takeOver(
	target: number | string,
	{ machines, shared }: ClubView,
	{ clock, core, feed, recorder }: DaemonNode,
): Answer {
	const nameOf = machineNames(machines);
	const others = new Map(machines.filter(({ trust }) => trust !== "own").map((machine) => [machine.key, machine]));
	const labelOf = machineLabels(machines);
	const isNamed = (machine: Machine): boolean =>
		[nameOf, labelOf].some((each) => each(machine).normalize() === String(target).normalize());
	const wanted = shared.reservations.flatMap(({ exponent, key }) => {
		const holder = others.get(key);
		return holder !== undefined && (exponent === target || isNamed(holder)) ? exponent : [];
	});
	if (wanted.length === 0) {
		const what =
			typeof target === "number"
				? `no other member reserves M${target}`
				: `no member called ${target} reserves anything`;
		return refuse(`${what} in this node's range: gimps-node status lists the reservations`);
	}
	const lines: string[] = [];
	let isAnyTaken = false;
	for (const exponent of new Set(wanted)) {
		const rivals = shared.reservations.filter((each) => each.exponent === exponent && others.has(each.key));
		const holders = rivals.map(({ key }) => others.get(key)!);
		const connected = holders.find(({ isConnected }) => isConnected);
		const isOwn = (): boolean => {
			const { begunFor, isLeftToOthers } = core.exponentStatus(clock.now(), exponent)!;
			return begunFor !== undefined && !isLeftToOthers;
		};
		if (isOwn()) lines.push(`the node has M${exponent} already`);
		else if (connected !== undefined) {
			lines.push(
				`M${exponent} stays with ${nameOf(connected)}, who is connected: gimps-node drop ${exponent} on that machine releases it`,
			);
		} else {
			feed({ type: "take-over", exponent });
			if (isOwn()) {
				isAnyTaken = true;
				const member = nameOf(holders[0]!);
				recorder.write("test-taken-over", { exponent, member });
				lines.push(
					`the node has taken over M${exponent} from ${member}, who last reported ${formatShare(rivals[0]!.done)}`,
				);
			} else lines.push(`the node does not wait for the reservation of M${exponent}, and tests it in its turn`);
		}
	}
	if (!isAnyTaken) return { lines, isRefused: true };
	return say(
		...lines,
		"such a test starts from the beginning, as soon as a worker is free; if its member returns, whoever is further continues",
	);
}
