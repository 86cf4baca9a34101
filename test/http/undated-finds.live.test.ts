// A prime that was stored without a time has the time 0 inside the dashboard, which scripts would read as 1970.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startNodeHttp } from "../../src/http/serve.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { FakeNode } from "./fake-node.ts";

test("/nodes/finds has the time 0 only with ?undated", async () => {
	const findsFile = join(temporaryFolder(), "finds.jsonl");
	const stored = [
		{ exponent: 7, finder: 5001, found: 0, agreed: { 5001: 0 } },
		{ exponent: 13, finder: 5001, found: 0, agreed: { 5001: 0, 5002: 1e9 } },
	];
	writeFileSync(findsFile, stored.map((find) => `${JSON.stringify(find)}\n`).join(""));
	const node = new FakeNode(5001);
	const dashboard = await startNodeHttp({ view: node, control: node, host: "127.0.0.1", port: 0, findsFile });
	onTestFinished(() => dashboard.close());
	const finds = async (query: string) => (await fetch(`${dashboard.url}/nodes/finds${query}`)).json();

	await expect.poll(() => finds("?undated")).toMatchObject(stored);
	expect(await finds("")).toEqual([expect.objectContaining({ exponent: 13, found: 1e9, agreed: { 5002: 1e9 } })]);
});
