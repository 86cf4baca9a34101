import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { type PlanEntry, PlanFile } from "../../../src/engine/squaring/plan.ts";

const ENTRY: PlanEntry = {
	length: 1_024,
	kernel: "wasm-128",
	threads: 1,
	points: 8,
	columnStages: 0,
	groupColumns: 16,
	msPerIteration: 1,
};

it.each(["", "null", '{"KEY":{}}', '{"KEY":[null]}'])("ignores and replaces the plans.json '%s'", async (damaged) => {
	const dataDir = mkdtempSync(join(tmpdir(), "gimps-plans-"));
	onTestFinished(() => rmSync(dataDir, { recursive: true }));
	const file = join(dataDir, "plans.json");
	const plans = new PlanFile({ dataDir });
	await plans.add(ENTRY);
	const [key] = Object.keys(JSON.parse(readFileSync(file, "utf8")));
	writeFileSync(file, damaged.replace("KEY", key!));

	await plans.read();
	expect(plans.find(ENTRY.length, 1)).toBeUndefined();
	await plans.add(ENTRY);
	await plans.read();
	expect(plans.find(ENTRY.length, 1)).toEqual(ENTRY);
});
