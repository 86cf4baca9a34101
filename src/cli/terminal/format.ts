// Formats durations, such as "3 h 12 min", for terminal output.
import { hasEstimate } from "../../status/describe/running-tests.ts";

/** Formats a duration in its largest unit and, unless that count is 0, the next one: "3 h 12 min". */
export function duration(seconds: number): string {
	const whole = Math.round(seconds);
	const counts = { d: whole / 86_400, h: (whole / 3_600) % 24, min: (whole / 60) % 60, s: whole % 60 };
	const parts = Object.entries(counts).map(([unit, count]) => ({ unit, count: Math.floor(count) }));
	const largest = parts.findIndex(({ count }) => count > 0);
	if (largest < 0) return "0 s";

	const shown = parts.slice(largest, largest + 2).filter(({ count }) => count > 0);
	return shown.map(({ unit, count }) => `${count} ${unit}`).join(" ");
}

/** A suffix such as ", 10 min to go"; empty until the estimate is reliable. */
export function timeToGo(test: Parameters<typeof hasEstimate>[0]): string {
	return hasEstimate(test) ? `, ${duration(test.to_go)} to go` : "";
}
