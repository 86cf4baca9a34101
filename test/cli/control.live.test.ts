// The owner's commands and the hunter's page, with real nodes.
import { rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { type NodeOptions, type StartedNode, startNode } from "../../src/library/node.ts";
import { TestBed } from "../end-to-end/test-bed.ts";
import { accessibilityViolations, launch, noBrowser, openPage } from "../web/browser.ts";
import { runGimpsNode } from "./gimps-node.ts";

const LIMIT = { timeout: 180_000 };
/** A known prime, so that no factor ends its test. */
const EXPONENT = 136_279_841;
const HUNT = { from: EXPONENT, to: EXPONENT, name: "Ada" };
const bed = new TestBed();
const nodes: StartedNode[] = [];
afterEach(async () => {
	await Promise.all(nodes.splice(0).map((node) => node.stop()));
	await bed.close();
});

async function start(dataDir: string, options: NodeOptions): Promise<StartedNode> {
	const node = await startNode({ port: 0, id: 1, nice: 0, staleAfter: 600, generateEvery: 0, dataDir, ...options });
	nodes.push(node);
	return node;
}

/** The exit code, followed by the output. */
async function command(dataDir: string, line: string): Promise<string> {
	const { code, out, stderr } = await runGimpsNode([...line.split(" "), "--data-dir", dataDir], { dataDir });
	return `${code} ${out}${stderr}`;
}

it("pause and drop outlast a restart, and leave ends the node", LIMIT, async () => {
	const dir = bed.folder();
	const first = await start(dir, HUNT);
	expect(statSync(join(dir, "node-1", "control")).mode & 0o077).toBe(0);
	await expect.poll(() => first.status().search.testing, LIMIT).toHaveLength(1);
	expect(await command(dir, "status")).toMatch(/^0 Ada is hunting\nExponents.*M136279841/s);
	await expect.poll(() => command(dir, "pause"), LIMIT).toMatch(/^0 the node has paused/);
	expect(await command(dir, "drop 11")).toMatch(/^1 .*has not begun M11/);
	expect(await command(dir, `drop M${EXPONENT}`)).toMatch(/^0 the node has dropped/);
	await first.stop();
	const second = await start(dir, HUNT);
	expect(await command(dir, "status")).toMatch(/^0 Ada is paused.*My exponents: none/s);
	expect(await command(dir, `status --exponent ${EXPONENT}`)).toContain("you have dropped it");
	expect(await command(dir, "leave")).toMatch(/^0 the node takes no new tests/);
	await second.stopped;
	expect(await command(dir, "pause")).toMatch(/^1 .*no node is running/);
});

it("computes nothing while paused, and lists its results after a restart", LIMIT, async () => {
	const dir = bed.folder();
	const range = { from: 21_690, to: 21_710 };
	const hour = (new Date().getHours() + 12) % 24;
	const first = await start(dir, { ...range, hours: `${hour}-${hour + 1}` });
	expect(await command(dir, "resume")).toContain(`still pauses it: until ${hour}:00`);
	await command(dir, "pause");
	await first.stop();
	const second = await start(dir, range);
	expect(await command(dir, "status")).toContain("paused");
	expect(second.status().hunt).toMatchObject({ results: [], primes: [], has_long_tests: false });
	expect(await command(dir, "resume")).toBe("0 the node continues\n");
	const found = { results: [{ exponent: 21_701, outcome: "prime" }], primes: [21_701] };
	await expect.poll(() => second.status().hunt, LIMIT).toMatchObject(found);
	await second.stop();
	const third = await start(dir, range);
	expect(third.status().hunt).toMatchObject(found);

	const peers = [third.addresses.port];
	const believer = await start(bed.folder(), { ...range, id: 2, workers: 0, peers });
	await expect.poll(() => believer.status().search.settled.primes, LIMIT).toBe(1);
	expect(believer.status().hunt).toMatchObject({ results: [], primes: [], warnings: [] });
});

it("warns of a test whose result is listed, and does not begin it again from zero", LIMIT, async () => {
	const dir = bed.folder();
	const first = await start(dir, HUNT);
	await expect.poll(() => first.status().search.testing, LIMIT).toHaveLength(1);
	await command(dir, "pause");
	expect(first.status().hunt?.warnings).toEqual([]);
	const list = join(dir, "results.json.txt");
	const madeUp = { status: "C", exponent: EXPONENT, worktype: "PRP-3", res64: "0123456789ABCDEF", "residue-type": 1 };
	writeFileSync(list, `${JSON.stringify(madeUp)}\n`);
	await runGimpsNode(["known", list], { dataDir: dir });
	await expect.poll(() => first.status().hunt?.warnings, LIMIT).toEqual([expect.stringContaining(`drop ${EXPONENT}`)]);
	await first.stop();
	rmSync(join(dir, "node-1", "tests"), { recursive: true, force: true });
	const second = await start(dir, { ...HUNT, to: EXPONENT + 10_000 });
	await expect.poll(() => second.status().search.testing, LIMIT).toHaveLength(1);
	expect(second.status().search.testing[0]!.exponent).not.toBe(EXPONENT);
	expect(second.status().hunt?.warnings).toEqual([]);
});

it.skipIf(noBrowser)("the page says all well only while the peer is connected", LIMIT, async () => {
	const bob = await start(bed.folder(), { ...HUNT, id: 2, name: "Bob", workers: 0 });
	const ada = await start(bed.folder(), { ...HUNT, http: 0, throttle: 10, peers: [bob.addresses.port] });
	const browser = await launch();
	onTestFinished(() => browser.close());
	const { page, problems } = await openPage(browser, ada.addresses.http!, { viewport: { width: 390, height: 800 } });
	await page.getByText("all well").waitFor();
	await page.getByRole("cell", { name: `M${EXPONENT}` }).waitFor();
	await bob.stop();
	await page.getByText("No peer is connected").waitFor();
	expect(await page.locator("body").innerText()).not.toMatch(/all well|Largest prime|per second|Reset|Exercise/);
	expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
	expect([...problems, ...(await accessibilityViolations(page))]).toEqual([]);
	await ada.stop();
	await page.getByText("Ada does not answer").waitFor();
});
