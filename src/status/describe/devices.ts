// Describes the graphics cards and external programs of a node or of `work`, for `gimps-node status` and the dashboard.
import type { ShownState } from "../reading.ts";

export type ShownDevice = NonNullable<ShownState["search"]["devices"]>[number];

/** As in "card 0 (Radeon VII): ready, 1.5 ms per squaring, testing M136279841". */
export function describeDevice({ name, state, ms_per_iteration: ms, testing, factoring }: ShownDevice): string {
	const facts = [
		`${name}: ${state}`,
		...(ms === null || state === "failing" ? [] : [`${Number(ms.toPrecision(3))} ms per squaring`]),
		...(testing === null ? [] : [`testing M${testing}`]),
	];
	const ahead = factoring.length === 0 ? "" : `; the processor factors M${factoring.join(", M")} for it`;
	return facts.join(", ") + ahead;
}

/** The devices of all these nodes. With several nodes, each line names its node. */
export function describeDevices(states: readonly ShownState[]): string[] {
	return states.flatMap(({ label, search: { devices = [] } }) =>
		devices.map((device) => `${states.length > 1 ? `${label}: ` : ""}${describeDevice(device)}`),
	);
}
