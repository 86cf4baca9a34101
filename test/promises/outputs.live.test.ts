import { beforeAll, expect, it } from "vitest";
import released from "./outputs.json" with { type: "json" };
import { missingFrom, type Outputs, outputs } from "./outputs.ts";

let current: Outputs;
beforeAll(async () => {
	current = await outputs();
}, 600_000);

it.each(Object.entries(released))("%s has its released exit code and fields", (command, rows) => {
	expect(missingFrom(current[command] ?? [], rows)).toEqual([]);
});
