// The devices as users see them, in `status` and on the dashboard. docs/reference/http.md explains the fields.
import { type DeviceState, isInRange } from "./device.ts";
import type { Dispatcher } from "./dispatcher.ts";

export interface DeviceReport {
	readonly name: string;
	readonly state: DeviceState;
	readonly ms_per_iteration: number | null;
	readonly testing: number | null;
	readonly factoring: number[];
}

/** The exponents in factoring are dealt to the devices that are not failing, as their tests will be. */
export function reportDevices({ devices, tests }: Dispatcher, inFactoring: Iterable<number>): DeviceReport[] {
	const reports = devices.map((tracked): DeviceReport => ({
		name: tracked.device.name,
		state: tracked.state,
		ms_per_iteration: tracked.device.msPerIteration ?? null,
		testing: tests.find(({ place }) => place === tracked)?.steps.exponent ?? null,
		factoring: [],
	}));

	for (const exponent of inFactoring) {
		const suitable = reports.filter(({ state }, i) => state !== "failing" && isInRange(devices[i]!.device, exponent));
		const [next] = suitable.toSorted((a, b) => a.factoring.length - b.factoring.length);
		next?.factoring.push(exponent);
	}

	return reports;
}
