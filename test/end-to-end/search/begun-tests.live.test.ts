// Real daemons that are stopped in the middle of a test, or right after they have found a prime,
// and one whose save is wrong. test/simulation/hunting has the same situations at the scale of
// months.
import { cpSync, existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, expect, test } from "vitest";
import { SaveStore } from "../../../src/engine/saves/saves.ts";
import { openNodeDatabase } from "../../../src/storage/node-database.ts";
import { STEADY_SEARCH } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

test("a save on the disk is continued, even if the database knows nothing of it", async () => {
	const [port, folder] = [await freePorts(), bed.folder()];
	// A prime, so that no factor ends the test. It takes several seconds at least.
	const exponent = 216_091;

	const start = (from: number, to: number) =>
		bed.node(
			[
				"--port",
				port,
				"--data-dir",
				folder,
				"--workers",
				1,
				"--from",
				from,
				"--to",
				to,
				"--kind",
				"ll",
				...STEADY_SEARCH,
			].map(String),
		);

	const save = join(folder, `node-${port}`, "tests", `M${exponent}-ll.save`);
	const first = await start(exponent, exponent);
	await until("the test has begun", async () =>
		(await first.state()).search.testing.some(({ stage, iteration }) => stage === "LL" && iteration > 0),
	);
	await first.end("SIGTERM");
	expect(existsSync(save)).toBe(true);

	for (const name of ["ledger.sqlite", "identity.pem"]) rmSync(join(folder, `node-${port}`, name));
	const second = await start(200_000, 300_000);
	const [testing] = await until("a test is running", async () => {
		const running = (await second.state()).search.testing;
		return running.length > 0 && running;
	});
	expect(testing!.exponent).toBe(exponent);
});

test("a prime with a proof is announced after its first run, and its second run survives a restart", async () => {
	const [port, folder] = [await freePorts(), bed.folder()];
	const exponent = 86_243;
	const args = [
		"--port",
		port,
		"--data-dir",
		folder,
		"--workers",
		1,
		"--from",
		exponent,
		"--to",
		exponent,
		"--prove-above",
		0,
	].map(String);
	const first = await bed.node([...args, ...STEADY_SEARCH]);
	await first.logged("prime proved", { exponent });

	await first.end("SIGTERM");
	await first.logged("prime found", { exponent });
	expect(existsSync(join(folder, `node-${port}`, "proofs", "primes", `M${exponent}.proof`))).toBe(true);

	const second = await bed.node([...args, "--exit-when-done"]);
	expect((await second.ended).code).toBe(0);

	const lines = [...first.log, ...second.log].map(({ msg }) => msg);
	expect(lines.filter((msg) => /^(prime found|second run agrees)$/.test(msg))).toEqual([
		"prime found",
		"second run agrees",
	]);
});

test("a proof survives a crash that loses the record of its result", async () => {
	const [port, folder] = [await freePorts(), bed.folder()];
	const exponent = 86_243;
	const range = ["--from", exponent, "--to", exponent];
	const args = ["--port", port, "--data-dir", folder, "--workers", 1, ...range, "--prove-above", 0].map(String);
	for (let start = 0; start < 2; start++) {
		const node = await bed.node([...args, ...STEADY_SEARCH]);
		await node.logged("prime proved", { exponent });
		await node.end("SIGKILL");
		for (const name of readdirSync(join(folder, `node-${port}`))) {
			if (/^(ledger|identity)/.test(name)) rmSync(join(folder, `node-${port}`, name));
		}
	}
});

/** The exponent that gets a wrong result. No factor ends its test. */
const MISTAKEN = 10_061;
const sharedBed = new TestBed();
afterAll(() => sharedBed.close());
let workedAlone: ReturnType<typeof workAlone> | undefined;

function search(port: number, folder: string, from: number, to: number, ...more: readonly string[]) {
	const options = ["--port", port, "--data-dir", folder, "--workers", 1, "--from", from, "--to", to];
	// Only an unchecked kind of test can have a wrong result.
	return bed.node([...options.map(String), "--kind", "ll", ...more]);
}

/** Three nodes each work alone. They will agree on their first range, and so trust each other. */
async function workAlone() {
	const [port, template] = [await freePorts(3), sharedBed.folder()];
	for (const index of [0, 1, 2]) {
		await (
			await search(port + index, template, 10_100, 10_600, "--exit-when-done")
		).ended;
		if (index === 0) await writeWrongSave(join(template, `node-${port}`, "tests"), MISTAKEN);
		await (
			await search(port + index, template, MISTAKEN, MISTAKEN, "--exit-when-done")
		).ended;
	}
	return { port, template };
}

/** Starts three nodes, of which the first has a wrong result, and waits until that one finds out. */
async function provokeMistake(earlierMistakes: number) {
	const { port, template } = await (workedAlone ??= workAlone());
	const folder = bed.folder();
	cpSync(template, folder, { recursive: true });
	if (earlierMistakes > 0) await addMistakes(join(folder, `node-${port}`), earlierMistakes);

	const faulty = await search(port, folder, 10_100, 10_600);
	const others = await Promise.all([1, 2].map((i) => search(port + i, folder, 10_100, 10_600, `--peers=${port}`)));
	const { key } = await faulty.logged("listening");
	const mistake = await faulty.logged("wrong result computed", { exponent: MISTAKEN });
	expect(mistake).toMatchObject({ level: "error", key, hint: expect.stringContaining("torture") });

	return { faulty, others, key };
}

test("a node finds out that a long test had a wrong result, and continues with a new key", async () => {
	const { faulty, others, key } = await provokeMistake(0);
	await until("it has a new key", () => faulty.log.some((line) => line.msg === "listening" && line["key"] !== key));
	for (const node of [faulty, ...others]) {
		expect(node.log.filter((line) => line["fault"] === "false-residue" && line["key"] !== key)).toEqual([]);
	}
});

test("a node stops searching at its third wrong result, and its status says so", async () => {
	const { faulty } = await provokeMistake(2);
	await faulty.logged("search abandoned");
	expect((await faulty.state()).hunt!.warnings).toContainEqual(expect.stringContaining("The search has stopped"));
});

/** As if the node had made them today, with earlier keys. */
async function addMistakes(folder: string, count: number): Promise<void> {
	const database = await openNodeDatabase({ folder, onReport: expect.unreachable, hasThread: false });
	const mistakes = Array.from({ length: count }, (_, i) => ({ key: `${i}`.padEnd(43, "A"), at: Date.now() }));
	const empty = { tests: [], lostShare: 0, checks: [], disputes: [] };
	await database.write({ agenda: { ...empty, ...database.restored.agenda, mistakes } });
	await database.close();
}

/** The last save of a Lucas-Lehmer test that took 100 s and has a wrong result. */
async function writeWrongSave(folder: string, exponent: number): Promise<void> {
	const point = { iteration: exponent - 2, shift: 1, residue: new Uint8Array(Math.ceil(exponent / 8)).fill(7) };
	await new SaveStore(folder, `M${exponent}-ll`, expect.unreachable).write({
		iterations: exponent - 2,
		state: { kind: "LL", exponent, current: point, verified: point },
		history: { seconds: 100, errors: 0, roundOff: 0 },
	});
}
