// Nodes and `work` with --gpu, for which PoCL stands in. It is so slow that the processor does nearly all of each test
// in advance.
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { attempt } from "../../src/common/attempt.ts";
import { createEngine } from "../../src/engine/create-engine.ts";
import type { Emit } from "../../src/pipeline/events.ts";
import { findCards } from "../../src/pipeline/known-cards.ts";
import { createPipeline } from "../../src/pipeline/pipeline.ts";
import { FACTOR, FACTORED, FIRST, NEEDS_POCL, POCL, SECOND, stubDriver } from "../engine/gpu/drivers.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import type { DaemonProcess } from "../helpers/daemon-process.ts";
import { FAST_TIMERS } from "../helpers/fast-timers.ts";
import { freePorts } from "../helpers/ports.ts";
import { descendants } from "../helpers/process-tree.ts";
import type { TestBed } from "../helpers/test-bed.ts";
import { test } from "../helpers/test-with-bed.ts";
import { until } from "../helpers/until.ts";

/** Squarings that are left: too many for the card to finish them while a test acts on its node, and only a few. */
const [MANY, FEW] = [50_000, 3_000];
/** The check of such a proof is short. Its residues also serve the usual power, 6. */
const HIGH_POWER = 8;
/** On a busy machine, PoCL needs minutes to compile its kernels and to check a proof. */
const ON_CARD_MS = 600_000;
const SETTINGS = { workers: 1, threads: 1, nice: 0 };
let saves: Promise<Map<number, string>> | undefined;

/** Tests FIRST on the processor, and returns copies of its saves by the number of squarings that are left. */
async function advance(): Promise<Map<number, string>> {
	const dataDir = temporaryFolder();
	const engine = await createEngine({ ...SETTINGS, dataDir, progressIntervalMs: 0 });
	const proof = { power: HIGH_POWER, file: join(dataDir, "proof") };

	const copies = new Map<number, string>();
	for (const left of [MANY, FEW]) {
		const stop = new AbortController();
		const onProgress = ({ iteration }: { iteration: number }) => iteration > FIRST - left && stop.abort();
		const request = { kind: "PRP", factorFirst: false, proof, signal: stop.signal, onProgress } as const;
		await expect(engine.test(FIRST, request)).rejects.toThrow("aborted");

		copies.set(left, temporaryFolder());
		cpSync(join(dataDir, "tests"), copies.get(left)!, { recursive: true });
	}

	await engine.close();
	return copies;
}

/** Gives a data folder the saves of a test that is nearly done. */
async function addSaves(dataDir: string, left = FEW): Promise<void> {
	saves ??= advance();
	cpSync((await saves).get(left)!, join(dataDir, "tests"), { recursive: true });
}

async function command(bed: TestBed, args: readonly string[], env = {}): Promise<{ stdout: string; stderr: string }> {
	const started = bed.run(args, { env });
	expect((await started.ended).code, started.stderr).toBe(0);
	return started;
}

function logged(node: DaemonProcess, text: string) {
	return until(`the log contains "${text}"`, () => node.log.some(({ msg }) => msg === text), ON_CARD_MS);
}

function hasLoadedPocl(pid: number): boolean {
	return attempt(() => readFileSync(`/proc/${pid}/maps`).includes("libpocl"), false);
}

/** Starts a pipeline whose card has a fault, and collects the reasons why it pauses. */
async function startPipeline(fault: Record<string, string>, dataDir: string) {
	for (const [name, value] of Object.entries(stubDriver(fault))) vi.stubEnv(name, value);
	onTestFinished(() => void vi.unstubAllEnvs());

	const reasons: string[] = [];
	const emit: Emit = (...[, facts]) => {
		if ("reason" in facts) reasons.push(facts.reason);
	};
	const { cards } = await findCards([0], { dataDir });
	const engine = await createPipeline({ ...SETTINGS, dataDir, cards }, { emit });
	onTestFinished(() => engine.close());
	return { ...engine, reasons };
}

describe("with --gpu", { ...NEEDS_POCL, timeout: 1_800_000 }, () => {
	test("work gives the processor's results and proof", async ({ bed }) => {
		const run = async (options: readonly string[]) => {
			const work = async (lines: readonly string[], ...more: string[]) => {
				const dir = bed.folder();
				await addSaves(join(dir, "gimps-data"));
				writeFileSync(join(dir, `M${FIRST}.cert`), Buffer.alloc(Math.ceil(FIRST / 8), 5));
				writeFileSync(join(dir, "worktodo.txt"), `${lines.join("\n")}\n`);
				return command(bed, ["work", "--dir", dir, "--exit-when-done", ...options, ...more], POCL);
			};

			const others = [`Pminus1=1,2,${FACTORED},-1,100,5000`, `Cert=N/A,1,2,${FIRST},-1,100`, "PRP=1,2,9697,-1"];
			const { stdout, stderr } = await work([`PRP=1,2,${FIRST},-1`, ...others]);
			// A second proof would take PoCL another minute.
			const doubleCheck = await work([`PRPDC=1,2,${FIRST},-1`], "--proof-power", "0");
			const results = (stdout + doubleCheck.stdout)
				.trim()
				.split("\n")
				.map((line): Record<string, unknown> => JSON.parse(line));
			const claims = results.map(({ exponent, worktype, res2048, factors, proof, "sha3-hash": sha3 }) => [
				`${String(worktype)} ${String(exponent)}${proof === undefined ? "" : " with a proof"}`,
				{ res2048, factors, proof, sha3 },
			]);
			const proved = results.find(({ exponent, worktype }) => exponent === FIRST && worktype === "PRP-3");
			return { claims: Object.fromEntries(claims), proved, stderr };
		};

		const [onCard, onProcessor] = await Promise.all([run(["--gpu", "0", "--workers", "0"]), run(["--nice", "0"])]);
		expect(onCard.claims).toEqual(onProcessor.claims);
		expect(onCard.proved).toMatchObject({
			proof: { power: 6, md5: expect.any(String) },
			"fft-length": 36 * 1024,
			"error-code": "00000000",
		});
		expect(onCard.claims).toMatchObject({ [`P-1 ${FACTORED}`]: { factors: [FACTOR] } });
		expect(Object.keys(onCard.claims)).toHaveLength(5);
		expect(onCard.stderr).toMatch(/^card 0 .* ms per squaring .* with opencl-doubles$/m);
		expect(onCard.stderr).toMatch(/M9697 runs on the processor/);
		expect(onCard.stderr).not.toMatch(/paused|rolling back|now uses|no second length/);
	});

	test("a node loses nothing, and its proof holds for nodes with and without a card", async ({ bed }) => {
		const [port, otherPort] = [await freePorts(), await freePorts()];
		const [dataDir, otherDir, backup] = [bed.folder(), bed.folder(), join(bed.folder(), "backup")];
		await addSaves(join(dataDir, `node-${port}`), MANY);
		const search = ["--from", `${FIRST}`, "--to", `${FIRST}`, "--prove-above", "0", "--stale-after", "60"];
		const start = (...more: string[]) =>
			bed.node([...search, "--port", `${port}`, "--data-dir", dataDir, ...more], { env: POCL });

		let node = await start("--gpu", "0");
		const hasAdvanced = async () => {
			const running = (await node.state()).search.testing.find(({ exponent }) => exponent === FIRST);
			return running?.program !== undefined && running.iteration > FIRST - MANY;
		};
		await until("the card has advanced", hasAdvanced, ON_CARD_MS);
		expect(await (await node.fetch("/metrics")).text()).toMatch(/card_iteration_seconds\{.*card="card 0 /);

		await command(bed, ["pause", "--data-dir", dataDir]);
		await command(bed, ["backup", backup, "--data-dir", dataDir]);
		await node.end("SIGTERM");

		rmSync(join(dataDir, `node-${port}`), { recursive: true });
		await command(bed, ["restore", backup, "--data-dir", dataDir]);
		node = await start("--workers", "1");
		await command(bed, ["resume", "--data-dir", dataDir]);
		await logged(node, "test finished");
		const [, squarings] = /^gimps_node_squarings_total\S* (\d+)/m.exec(await (await node.fetch("/metrics")).text())!;
		expect(Number(squarings), "it has not begun again").toBeLessThan(FIRST / 2);

		// The other node hears of the result before it has a card, which would begin the same test.
		const peer = [...search, "--peers", `${port}`];
		const ofOther = [...peer, "--port", `${otherPort}`, "--data-dir", otherDir];
		const relay = await bed.node([...ofOther, "--workers", "0"]);
		await until("it has the result", async () => (await relay.state()).search.records > 0);
		await relay.end("SIGTERM");

		const withCard = await bed.node([...ofOther, "--gpu", "0"], { env: POCL });
		await until("the card checks", () => descendants(withCard.pid).some(hasLoadedPocl), ON_CARD_MS);
		await logged(withCard, "proof verified");
		expect((await withCard.state()).hunt!.warnings).toEqual([]);
		await withCard.end("SIGTERM");
		await logged(await bed.node([...peer, "--workers", "1"]), "proof verified");

		const residuesIn = async (folder: string) => {
			const lines = (await command(bed, ["results", "--data-dir", folder])).stdout.trim().split("\n");
			return Object.fromEntries(lines.map((line) => JSON.parse(line)).map(({ exponent, res64 }) => [exponent, res64]));
		};
		expect(await residuesIn(otherDir)).toEqual(await residuesIn(dataDir));
	});

	test("a card that fails, or is missing at the next start, raises a warning and is retried", async ({ bed }) => {
		const dir = bed.folder();
		writeFileSync(join(dir, "worktodo.txt"), `PRP=1,2,${FIRST},-1\n`);
		const alert = ["--on-warning", `echo "$GIMPS_WARNING" >"${dir}/alert"`];
		const start = (gpu: string, env: object) =>
			bed.run(["work", "--dir", dir, "--gpu", gpu, "--workers", "0", ...alert], { env: { ...FAST_TIMERS, ...env } });
		const alerted = () => existsSync(join(dir, "alert")) && readFileSync(join(dir, "alert"), "utf8");
		const status = async () => (await command(bed, ["status", "--dir", dir])).stdout;

		const work = start("0", stubDriver({ STUB_FAULT: "compiler" }));
		expect(await until("the command has run", alerted)).toMatch(/^card 0 .* is paused after/);
		await expect.poll(status).toContain(`M${FIRST} waits for a card`);
		expect(await status()).not.toMatch(/is idle|all done in/);
		expect((await command(bed, ["resume", "--dir", dir])).stderr).toMatch(/^the work is retrying card 0 /);
		work.child.kill("SIGTERM");
		await work.ended;

		const noDriver = { OCL_ICD_VENDORS: bed.folder() };
		expect((await start("1", noDriver).ended).code).toBe(1);

		const again = start("0", noDriver);
		await until("it says so", () => /^paused card 0 .* it is missing/m.test(again.stderr));
		await expect.poll(status).toMatch(/^device +card 0 .*: failing$/m);
		expect(readdirSync(dir)).not.toContain("results.json.txt");
	});

	test("a member sees the card, and searches on the processor after giving it up", async ({ bed }) => {
		const [cwd, port] = [bed.folder(), await freePorts(2)];
		const run = (line: string) => bed.run(line.split(" "), { cwd, env: POCL });
		const statusWith = async (line: string) => {
			const node = run(line);
			await node.logged("node started");
			const status = run("status");
			await status.ended;
			await node.end("SIGTERM");
			return status.stdout;
		};

		await run(`invite club.txt --from 90000 --to 99000 --peers 127.0.0.1:${port + 1}`).ended;
		expect(await statusWith(`join club.txt --port ${port} --gpu 0 --kernel opencl-fixed --workers 0`)).toMatch(
			/^Devices +card 0 /m,
		);
		expect(await statusWith("join --no-gpu")).not.toMatch(/Devices|is not searching/);
		expect(await statusWith("join --workers 0 --no-gpu")).toContain("is not searching");
		expect(await statusWith("join --no-gpu")).toContain("is not searching");
	});

	it("factors deeply before a test only if the card has another", async () => {
		const engine = await startPipeline({ STUB_FAULT: "compiler" }, temporaryFolder());
		const bitsOf = async (isBeforeTest: boolean) =>
			Object(await engine.factor(SECOND, { method: "TF", from: 30 }, { isBeforeTest })).bits;

		await engine.factor(SECOND, { method: "TF", from: 29, bits: 30 });
		expect(engine.reasons, "trial factoring alone does not try the card").toEqual([]);

		const [awaited, deep] = [await bitsOf(true), await bitsOf(false)];
		expect(awaited).toBeLessThan(deep - 1);

		engine.test(FIRST, { kind: "PRP", factorFirst: false }).catch(() => {});
		expect(await bitsOf(true)).toBeGreaterThan(awaited + 1);
	});

	it("only the processor rejects a proof", async () => {
		const dataDir = temporaryFolder();
		const file = join(dataDir, "proof");
		await addSaves(dataDir);
		const processor = await createEngine({ ...SETTINGS, dataDir });
		onTestFinished(() => processor.close());
		const { res64 } = Object(await processor.test(FIRST, { kind: "PRP", proof: { power: HIGH_POWER, file } }));

		const { pipeline, reasons } = await startPipeline({ STUB_FAULT: "residue", STUB_REPEAT: "1" }, dataDir);
		expect(await pipeline.checkProof(file, {}, processor)).toMatchObject({ refusal: null, res64 });
		expect(reasons).toEqual([expect.stringContaining("does not compute reliably")]);
	});
});
