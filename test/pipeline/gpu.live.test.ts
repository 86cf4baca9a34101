// Nodes and `work` with --gpu, for which PoCL stands in. It is so slow that the processor does nearly all of each test
// in advance.
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createEngine } from "../../src/engine/create-engine.ts";
import { createPipeline, findCards } from "../../src/pipeline/pipeline.ts";
import { NEEDS_POCL, POCL, stubDriver } from "../engine/gpu/drivers.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { FAST_TIMERS } from "../helpers/fast-timers.ts";
import { freePorts } from "../helpers/ports.ts";
import { descendants, killAndWait } from "../helpers/process-tree.ts";
import type { TestBed } from "../helpers/test-bed.ts";
import { test } from "../helpers/test-with-bed.ts";
import { until } from "../helpers/until.ts";

/** Neighbours in the search, for which a card has two lengths. */
const [FIRST, SECOND] = [620_029, 620_033];
/** Its factor 2kp + 1 has the prime k = 2477, so only stage 2 finds it. */
const [FACTORED, FACTOR] = [621_043, "3076647023"];
const SQUARINGS_LEFT = 8_000;
/** On a busy machine, PoCL needs minutes to compile its kernels and to check a proof. */
const ON_CARD_MS = 600_000;
const advanced = new Map<number, Promise<string>>();

async function advance(exponent: number): Promise<string> {
	const dataDir = temporaryFolder();
	const engine = await createEngine({ workers: 1, threads: 1, nice: 0, dataDir, progressIntervalMs: 0 });
	const stop = new AbortController();
	const proof = { power: 6, file: join(dataDir, "proof") };
	const onProgress = ({ iteration }: { iteration: number }) => iteration > exponent - SQUARINGS_LEFT && stop.abort();

	const request = { kind: "PRP", factorFirst: false, proof, signal: stop.signal, onProgress } as const;
	await expect(engine.test(exponent, request)).rejects.toThrow("aborted");
	await engine.close();
	return dataDir;
}

/** Gives a data folder the saves of a test that is nearly done. */
async function addSaves(dataDir: string, exponent: number): Promise<void> {
	if (!advanced.has(exponent)) advanced.set(exponent, advance(exponent));
	cpSync(join(await advanced.get(exponent)!, "tests"), join(dataDir, "tests"), { recursive: true });
}

async function command(bed: TestBed, args: readonly string[], env = {}): Promise<{ stdout: string; stderr: string }> {
	const started = bed.run(args, { env });
	expect((await started.ended).code, started.stderr).toBe(0);
	return started;
}

describe("with --gpu", { ...NEEDS_POCL, timeout: 1_800_000 }, () => {
	test("work gives the processor's results and proof", async ({ bed }) => {
		const run = async (options: readonly string[]) => {
			const dir = bed.folder();
			await Promise.all([addSaves(join(dir, "gimps-data"), FIRST), addSaves(join(dir, "gimps-data"), SECOND)]);
			writeFileSync(join(dir, `M${FIRST}.cert`), Buffer.alloc(Math.ceil(FIRST / 8), 5));
			const lines = [`PRP=1,2,${FIRST},-1`, `PRPDC=1,2,${SECOND},-1`, `Pminus1=1,2,${FACTORED},-1,100,5000`];
			writeFileSync(
				join(dir, "worktodo.txt"),
				[...lines, `Cert=N/A,1,2,${FIRST},-1,100`, "PRP=1,2,9697,-1\n"].join("\n"),
			);

			const { stdout, stderr } = await command(bed, ["work", "--dir", dir, "--exit-when-done", ...options], POCL);
			const results = stdout
				.trim()
				.split("\n")
				.map((line): Record<string, unknown> => JSON.parse(line));
			const claims = results.map(({ exponent, worktype, res2048, factors, proof, "sha3-hash": sha3 }) => [
				`${String(worktype)} ${String(exponent)}`,
				{ res2048, factors, proof, sha3 },
			]);
			return { claims: Object.fromEntries(claims), stderr };
		};

		const [onCard, onProcessor] = await Promise.all([run(["--gpu", "0", "--workers", "0"]), run(["--nice", "0"])]);
		expect(onCard.claims).toEqual(onProcessor.claims);
		expect(onCard.claims).toMatchObject({
			[`PRP-3 ${FIRST}`]: { proof: { power: 6 } },
			[`P-1 ${FACTORED}`]: { factors: [FACTOR] },
		});
		expect(Object.keys(onCard.claims)).toHaveLength(5);
		expect(onCard.stderr).toMatch(/^card 0 .* ms per squaring/m);
		expect(onCard.stderr).toMatch(/M9697 runs on the processor/);
		expect(onCard.stderr).not.toContain("paused");
	});

	test("a node loses nothing, and exchanges proofs with a node without a card", async ({ bed }) => {
		const [port, otherPort] = [await freePorts(), await freePorts()];
		const [dataDir, otherDir, backup] = [bed.folder(), bed.folder(), join(bed.folder(), "backup")];
		await Promise.all([
			addSaves(join(dataDir, `node-${port}`), FIRST),
			addSaves(join(otherDir, `node-${otherPort}`), SECOND),
		]);
		const search = ["--from", `${FIRST}`, "--prove-above", "0", "--stale-after", "60"];
		const [alone, shared] = [FIRST, SECOND].map((end) => ["--to", `${end}`]) as [string[], string[]];
		const start = (...more: string[]) =>
			bed.node([...search, "--port", `${port}`, "--data-dir", dataDir, ...more], { env: POCL });

		let node = await start(...alone, "--gpu", "0");
		const untilBeyond = (iteration: number) =>
			until(
				"the card has advanced",
				async () => {
					const running = (await node.state()).search.testing.find(({ exponent }) => exponent === FIRST);
					return running?.program !== undefined && running.iteration > iteration && running.iteration;
				},
				ON_CARD_MS,
			);
		const first = await untilBeyond(FIRST - SQUARINGS_LEFT);
		expect(await (await node.fetch("/metrics")).text()).toMatch(/card_iteration_seconds\{.*card="card 0 /);

		killAndWait(descendants(node.pid));
		await node.logged("engine", { kind: "process-died" });
		await untilBeyond(first);
		await command(bed, ["pause", "--data-dir", dataDir]);
		await command(bed, ["backup", backup, "--data-dir", dataDir]);
		await node.end("SIGTERM");

		rmSync(join(dataDir, `node-${port}`), { recursive: true });
		await command(bed, ["restore", backup, "--data-dir", dataDir]);
		node = await start(...alone, "--workers", "1");
		await command(bed, ["resume", "--data-dir", dataDir]);
		await node.logged("test finished", { exponent: FIRST });
		const [, squarings] = /^gimps_node_squarings_total\S* (\d+)/m.exec(await (await node.fetch("/metrics")).text())!;
		expect(Number(squarings), "it has not begun again").toBeLessThan(FIRST / 2);
		await node.end("SIGTERM");

		const options = ["--workers", "1", "--port", `${otherPort}`, "--data-dir", otherDir];
		const other = await bed.node([...search, ...shared, ...options]);
		await other.logged("test finished", { exponent: SECOND });
		node = await start(...shared, "--gpu", "0", "--peers", `${otherPort}`);
		await other.logged("proof verified", { exponent: FIRST });
		await until("the card has checked", () => node.log.some(({ msg }) => msg === "proof verified"), ON_CARD_MS);
		for (const each of [node, other]) {
			await until("the results agree", async () => (await each.state()).search.settled.double_checked === 2);
		}
		expect((await node.state()).hunt!.warnings).toEqual([]);
	});

	test("a failing card raises a warning, and its test waits", async ({ bed }) => {
		const dir = bed.folder();
		writeFileSync(join(dir, "worktodo.txt"), `PRP=1,2,${FIRST},-1\n`);
		const alert = ["--on-warning", `echo "$GIMPS_WARNING" >"${dir}/alert"`];
		const env = { ...FAST_TIMERS, ...stubDriver({ STUB_FAULT: "compiler" }) };
		const work = bed.run(["work", "--dir", dir, "--gpu", "0", "--workers", "0", ...alert], { env });

		const alerted = () => existsSync(join(dir, "alert")) && readFileSync(join(dir, "alert"), "utf8");
		expect(await until("the command has run", alerted)).toMatch(/^card 0 .* is paused after/);
		expect((await command(bed, ["status", "--dir", dir])).stdout).toContain(`M${FIRST} waits for a card`);
		expect(work.hasEnded).toBe(false);
		expect(readdirSync(dir)).not.toContain("results.json.txt");
	});

	it("only the processor rejects a proof", async () => {
		const dataDir = temporaryFolder();
		const file = join(dataDir, "proof");
		await addSaves(dataDir, FIRST);
		const settings = { workers: 1, threads: 1, nice: 0, dataDir };
		const processor = await createEngine(settings);
		const { res64 } = Object(await processor.test(FIRST, { kind: "PRP", proof: { power: 6, file } }));

		for (const [name, value] of Object.entries(stubDriver({ STUB_FAULT: "residue", STUB_REPEAT: "1" }))) {
			vi.stubEnv(name, value);
		}
		const reasons: string[] = [];
		const engine = await createPipeline({ ...settings, cards: await findCards([0]) }, (...[, facts]) => {
			if ("reason" in facts) reasons.push(facts.reason);
		});
		onTestFinished(async () => {
			vi.unstubAllEnvs();
			await Promise.all([engine.close(), processor.close()]);
		});

		expect(await engine.pipeline.checkProof(file, {}, processor)).toMatchObject({ refusal: null, res64 });
		expect(reasons).toEqual([expect.stringContaining("does not compute reliably")]);
	});
});
