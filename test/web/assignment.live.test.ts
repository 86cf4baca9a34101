// The page of `gimps-node cluster --respond FILE`, as a student first sees it on a laptop.
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { createPortAllocator } from "../../src/platform/free-ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { launch, noBrowser } from "./browser.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const NODES = 4;
/** A screen of 1366 x 768, without the bars of the browser and the system. */
const VIEWPORT = { width: 1_366, height: 620 };
const PATIENCE_MS = 120_000;

test("the advice and all nodes are on the first screen", { timeout: 300_000 }, async ({ skip }) => {
	skip(noBrowser !== undefined, noBrowser);
	const first = await createPortAllocator(NODES + 1, { lowest: 20_000, highest: 30_000 }).row();
	const file = join(bed.folder(), "respond.ts");
	const cluster = bed.run(["cluster", "--respond", file, "--base-port", `${first}`, "--http", "0"], {
		cwd: bed.folder(),
	});
	await expect.poll(() => cluster.stderr, { timeout: PATIENCE_MS }).toMatch(/dashboard: /);
	const browser = await launch();
	onTestFinished(() => browser.close());
	const page = await browser.newPage({ viewport: VIEWPORT });
	page.setDefaultTimeout(PATIENCE_MS);
	await page.goto(/dashboard: (\S+)/.exec(cluster.stderr)![1]!);

	await page.getByText("These nodes run your function").waitFor();
	expect(await page.getByRole("link", { name: "Exercise" }).count()).toBe(0);
	const nodes = Array.from({ length: NODES }, (_, index) => page.locator(".ring circle.body").nth(index));
	for (const part of [page.getByText(/^Remove the/), ...nodes]) {
		const { y, height } = (await part.boundingBox())!;
		expect(y + height).toBeLessThan(VIEWPORT.height);
	}
});
