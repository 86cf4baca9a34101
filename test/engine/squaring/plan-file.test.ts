import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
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

it.each([
	["an unrelated comment", "src/engine/squaring/default-shape.ts", "\nexport ", "\n// A new comment.\nexport ", true],
	[
		"the default shapes",
		"src/engine/squaring/default-shape.ts",
		"uncachedGroupColumns: 128",
		"uncachedGroupColumns: 16",
		false,
	],
	["the kernel", "dist/kernels/wasm-128.wasm", "runPass", "runPast", false],
])(
	"after an upgrade that changes %s, a plan is used only if it still applies",
	async (_, file, before, after, isUsed) => {
		const folder = mkdtempSync(join(tmpdir(), "gimps-plans-"));
		onTestFinished(() => rmSync(folder, { recursive: true }));
		const options = { dataDir: folder, kernel: "wasm-128" } as const;
		const entry = { ...ENTRY, length: 2 ** 19 };
		await new PlanFile(options).add(entry);

		for (const part of ["src/common", "src/engine", "src/platform", "dist/kernels/wasm-128.wasm", "package.json"]) {
			cpSync(join(import.meta.dirname, "../../..", part), join(folder, part), { recursive: true });
		}
		const text = readFileSync(join(folder, file), "latin1");
		expect(text).toContain(before);
		writeFileSync(join(folder, file), text.replaceAll(before, after), "latin1");
		const upgraded = createRequire(import.meta.url)(join(folder, "src/engine/squaring/plan.ts"));
		const plans = new upgraded.PlanFile(options);
		await plans.read();
		expect(plans.find(entry.length, 1)).toEqual(isUsed ? entry : undefined);
	},
);
