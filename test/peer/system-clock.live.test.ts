// The dashboard compares the times of different processes, so each must agree with the system's clock.
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

const MODULE = new URL("../../src/peer/system-clock.ts", import.meta.url).href;

test("a node has the system's time, even if Node's time origin is late", () => {
	const script = `Object.defineProperty(performance, "timeOrigin", { value: performance.timeOrigin + 400 });
		const { SystemClock, unixSeconds } = await import("${MODULE}");
		console.log(JSON.stringify([Date.now(), Math.round(1000 * unixSeconds(new SystemClock().now())), Date.now()]));`;
	const output = execFileSync(process.execPath, ["--input-type=module", "--eval", script], { encoding: "utf8" });
	const [before, time, after] = JSON.parse(output);
	// Date.now() is rounded down to whole milliseconds.
	expect(time).toBeGreaterThanOrEqual(before - 2);
	expect(time).toBeLessThanOrEqual(after + 2);
});
