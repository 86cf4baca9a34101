/** @module-tag long */
// Real daemons that are stopped in the middle of a test, or right after they have found a prime.
// test/simulation/hunting has the same situations at the scale of months.
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { STEADY_SEARCH } from "./daemon-process.ts";
import { freePorts } from "./ports.ts";
import { TestBed } from "./test-bed.ts";
import { until } from "./until.ts";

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
