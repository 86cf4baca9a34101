// Runs stand-ins for the three programs as real processes. Their lowest exponents are lowered, so that
// a test takes a fraction of a second.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { createProgramEngine } from "../../../../src/daemon/compute/cards/program-engine.ts";
import { recognise } from "../../../../src/daemon/compute/cards/recognise.ts";
import type { SearchEngine } from "../../../../src/daemon/compute/search-engine.ts";
import type { OverallProgress } from "../../../../src/engine/engine.ts";
import { programFolder } from "../../../../src/engine/proof-space.ts";
import type { PipelineOptions } from "../../../../src/pipeline/test-steps.ts";
import { HAS_PROC, isAlive } from "../../../helpers/process-tree.ts";
import { TestBed } from "../../../helpers/test-bed.ts";
import { until } from "../../../helpers/until.ts";
import { type Imitated, StandIn } from "./stand-in.ts";

const PRIME = 4_423;
/** No factor of this composite number is known. */
const COMPOSITE = 1_277;
const { signal } = new AbortController();
const bed = new TestBed();
const engines: SearchEngine[] = [];
afterEach(async () => {
	await Promise.all(engines.splice(0).map((engine) => engine.close()));
	await bed.close();
});

const install = (kind: Imitated): StandIn => new StandIn(kind, bed.folder());

async function start(
	standIns: Pick<StandIn, "path">[],
	{ dataDir = bed.folder(), workers = 0, timeoutMs = 600_000 } = {},
) {
	const recognised = await Promise.all(standIns.map(({ path }) => recognise(path, signal)));
	const programs = recognised.map((program) => ({ ...program, minExponent: 1_000, selfTest: 4_253 }));
	const events: string[] = [];
	const engine = await createProgramEngine(
		{ dataDir, workers, threads: 1, nice: 0, throttle: 100, cards: [] },
		{
			programs,
			timeoutMs,
			emit: (name) => {
				events.push(name);
			},
		},
	);
	engines.push(engine);
	await engine.programs.selfTest(signal);

	const test = (exponent: number, options: PipelineOptions = {}, power = 5) => {
		const planProof = async () => ({ power, file: join(dataDir, `${exponent}.new`) });
		return engine.test(exponent, { kind: "PRP", confirm: false, planProof, ...options });
	};
	return { engine, dataDir, events, test };
}

it.each(["PRPLL", "PrMers", "mprime"] as const)("%s reports, saves, resumes and proves", async (kind) => {
	const standIn = install(kind);
	standIn.tune();
	const { engine, dataDir, test } = await start([standIn]);
	const folder = programFolder(dataDir, PRIME);
	standIn.setFault("slow");
	let progress: OverallProgress | undefined;
	const stopped = test(PRIME, { onOverall: (report) => (progress = report) }).catch(() => "stopped");
	await until("it reports progress", () => progress?.program === kind && progress.done > 0.49);
	await engine.close();
	expect(await stopped).toBe("stopped");

	standIn.setFault("");
	const again = await start([standIn], { dataDir });
	expect(await again.engine.savedTests()).toEqual([{ exponent: PRIME, done: expect.closeTo(0.5) }]);
	const result = await again.test(PRIME, {}, 7);
	expect(result).toMatchObject({ prime: true, isUnconfirmed: true, programLine: expect.stringContaining(kind) });
	expect(result).toMatchObject({ shift: kind === "mprime" ? 77 : 0, proof: { power: kind === "PRPLL" ? 4 : 5 } });
	expect(readdirSync(folder)).not.toContain(`${PRIME}`);
	if (kind === "PRPLL") expect(readFileSync(join(folder, "config.txt"), "utf8")).toContain("-use TAIL_KERNELS=3");

	// As after a crash before the result is stored.
	expect(await again.test(PRIME)).toEqual(result);
	expect(standIn.events).toEqual(["began 4253", `began ${PRIME}`, `saved ${PRIME}`, `resumed ${PRIME}`]);
	await again.engine.forgetFinishedTests(PRIME);
	expect(existsSync(folder)).toBe(false);
});

it("believes only proofs, and pauses a program after three failures in a row", async () => {
	const standIn = install("PrMers");
	const { engine, events, test } = await start([standIn], { workers: 1 });
	standIn.setFault("garbage");
	await expect(test(PRIME)).rejects.toThrow("PrMers left a wrong proof");

	standIn.setFault("false line");
	expect(await test(COMPOSITE)).toMatchObject({ prime: false, programLine: "" });

	for (const [exponent, fault, message] of [
		[2_203, "wrong proof", "left a wrong proof"],
		[2_281, "half a proof", "left an incomplete"],
		[3_217, "no proof", "left no proof for M3217; its last lines: Progress: 50.00%"],
	] as const) {
		expect(events).not.toContain("program-paused");
		standIn.setFault(fault);
		await expect(test(exponent)).rejects.toThrow(message);
	}
	expect(engine.pipeline.dispatcher.warnings()).toEqual([expect.stringMatching(/^PrMers is paused.*no proof/)]);

	const byOwnWorker = await test(PRIME);
	expect(byOwnWorker).toMatchObject({ prime: true, proof: { power: 5 } });
	expect(byOwnWorker).not.toHaveProperty("programLine");
});

/** Leaves a save of PRIME at half of its test, and returns the save's path. */
async function begin(standIn: StandIn, { dataDir, test }: Awaited<ReturnType<typeof start>>): Promise<string> {
	standIn.setFault("slow");
	const stop = new AbortController();
	const onOverall = ({ done }: OverallProgress): void => {
		if (done > 0.49) stop.abort();
	};
	await expect(test(PRIME, { signal: stop.signal, onOverall })).rejects.toThrow("abort");

	standIn.setFault("");
	return join(programFolder(dataDir, PRIME), `m_${PRIME}.ckpt`);
}

it("keeps a test and its save while the card has no driver, and continues it on resume", async () => {
	const standIn = install("PrMers");
	const started = await start([standIn]);
	const { dispatcher } = started.engine.pipeline;
	await begin(standIn, started);
	standIn.setFault("no device");

	const result = started.test(PRIME);
	await until("the card is paused", () => dispatcher.warnings().length > 0);
	expect(dispatcher.warnings()).toEqual([expect.stringMatching(/^PrMers is paused.*No device found/)]);

	standIn.setFault("");
	expect(dispatcher.resume()).toEqual(["PrMers"]);
	expect(await result).toMatchObject({ prime: true });
	expect(standIn.events.at(-1)).toBe(`resumed ${PRIME}`);
	expect(dispatcher.warnings()).toEqual([]);
});

it("begins a test again if its save fails on a working card", async () => {
	const standIn = install("PrMers");
	const started = await start([standIn]);
	writeFileSync(await begin(standIn, started), "");
	expect(await started.test(PRIME)).toMatchObject({ prime: true });
	expect(standIn.events.at(-1)).toBe(`began ${PRIME}`);
	expect(started.events).not.toContain("program-paused");
});

it.each(["crash", "failing checks"] as const)("fails a test that never gets further: %s", async (fault) => {
	const standIn = install("PrMers");
	const { events, test } = await start([standIn]);
	standIn.setFault(fault);
	await expect(test(PRIME)).rejects.toThrow("left no proof");

	standIn.setFault("");
	expect(await test(COMPOSITE)).toMatchObject({ prime: false });
	expect(await test(PRIME)).toMatchObject({ prime: true });
	expect(standIn.events.at(-1)).toBe(`resumed ${PRIME}`);
	expect(events).not.toContain("program-paused");
});

it("takes the iterations that are repeated after a failed check for progress", async () => {
	const standIn = install("PRPLL");
	const { dataDir, engine } = await start([standIn]);
	await engine.close();

	const again = await start([standIn], { dataDir, timeoutMs: 4_000 });
	standIn.setFault("failed check");

	// These take longer than the timeout.
	const onProgress: PipelineOptions["onProgress"] = ({ iteration }) => {
		if (iteration > 110 && iteration < PRIME / 4) void again.engine.close();
	};
	await expect(again.test(PRIME, { onProgress })).rejects.toThrow("abort");
	expect(again.events).not.toContain("search-failed");
});

it("reads PRPLL's progress once, and stops it with a file that does not stop its next run", async () => {
	const standIn = install("PRPLL");
	const { test } = await start([standIn]);
	standIn.setFault("no signals");

	const stop = new AbortController();
	const iterations: number[] = [];
	const onProgress: PipelineOptions["onProgress"] = ({ iteration }) => {
		if (iterations.push(iteration) === 3) stop.abort();
	};
	await expect(test(PRIME, { onProgress, signal: stop.signal })).rejects.toThrow("abort");
	expect(iterations).toEqual([0, 2_211, 2_212]);

	standIn.setFault("");
	expect(await test(PRIME)).toMatchObject({ prime: true });
	expect(standIn.events.slice(1)).toEqual([`began ${PRIME}`, `saved ${PRIME}`, `resumed ${PRIME}`]);
});

it("reads a flood of output", async () => {
	const standIn = install("PrMers");
	standIn.setFault("flood");
	expect((await start([standIn])).events).toContain("program-ready");
});

it("keeps a proof that our own engine could not read, and checks it again", async () => {
	const standIn = install("PrMers");
	const { dataDir, test } = await start([standIn]);
	const proof = join(programFolder(dataDir, PRIME), "proof", `${PRIME}-5.proof`);
	const onOverall = ({ step }: OverallProgress): void => {
		if (step === "proof") renameSync(proof, `${proof}.away`);
	};
	await expect(test(PRIME, { onOverall })).rejects.toThrow(/^(?!.*wrong proof)/);

	renameSync(`${proof}.away`, proof);
	expect(await test(PRIME)).toMatchObject({ prime: true });
	expect(standIn.events).toEqual(["began 4253", `began ${PRIME}`]);
});

it("does not start a test over because its test.json cannot be read", async () => {
	const { dataDir, test } = await start([install("PRPLL")]);
	const folder = programFolder(dataDir, PRIME);
	mkdirSync(join(folder, "test.json"), { recursive: true });
	writeFileSync(join(folder, "save"), "weeks of work");

	await expect(test(PRIME)).rejects.toThrow(/EISDIR/);
	expect(readdirSync(folder)).toContain("save");
});

it("kills a program that hangs", async () => {
	const standIn = install("PrMers");
	standIn.setFault("hang");
	await expect(start([standIn], { timeoutMs: 1_000 })).rejects.toThrow(/self-test.*no proof.*without progress/);
	if (HAS_PROC && standIn.events.length > 0) await until("it has ended", () => !isAlive(standIn.pid));
});

it("stops a program that stays after its result", async () => {
	const standIn = install("mprime");
	standIn.setFault("no exit");
	expect((await start([standIn])).events).toContain("program-ready");
});

it("gives each of several programs one test at a time, beside the second run of a prime", async () => {
	const standIns = [install("PRPLL"), install("PRPLL")];
	const { engine, test } = await start(standIns);
	for (const standIn of standIns) standIn.setFault("slow");

	const places = new Map<number, string | undefined>();
	const onOverall = ({ exponent, program, step }: OverallProgress) => places.set(exponent, program ?? step);
	const results = Promise.all([2_203, 2_281, 3_217].map((exponent) => test(exponent, { onOverall })));

	await until("both work", () => standIns.every(({ events }) => events.length === 2));
	expect(await engine.test(PRIME, { kind: "PRP", isConfirmation: true })).toMatchObject({ prime: true, kind: "LL" });
	expect(new Set(places.values())).toEqual(new Set(["PRPLL 1", "PRPLL 2", "waiting"]));
	// Factoring needs no free program.
	expect(await test(10_000_079)).toHaveProperty("factor");

	for (const standIn of standIns) standIn.setFault("");
	expect((await results).map(({ prime }) => prime)).toEqual([true, true, true]);
});

describe("a value of --program", () => {
	it("has the user's arguments after the path", async () => {
		const { path } = install("PrMers");
		expect(await recognise(`"${path}" -d 1 -user 'A B'`, signal)).toMatchObject({
			path,
			extraArguments: ["-d", "1", "-user", "A B", "-engine-marin"],
		});
		expect(await recognise(`${path} -aevum`, signal)).toMatchObject({ path, extraArguments: ["-aevum"] });
	});

	it("may leave out .exe, and force an engine that the self-test cannot use", async () => {
		const { path } = install("PrMers");
		renameSync(path, `${path}.exe`);
		expect((await start([{ path: `${path} -aevum` }])).events).toContain("program-ready");
	});

	it("cannot make mprime use its owner's settings", async () => {
		const { path } = install("mprime");
		await expect(recognise(`${path} -W/home`, signal)).rejects.toThrow("omit -W/home");
		writeFileSync(path, readFileSync(path, "utf8").replace('"$@"', "$@"));
		await expect(recognise(path, signal)).rejects.toThrow('add "$@"');
	});

	it("must name one of the programs", async () => {
		const path = join(bed.folder(), "other");
		await expect(recognise(dirname(path), signal)).rejects.toThrow("there is no file");
		writeFileSync(path, '#!/bin/sh\necho cannot use "$@"\n', { mode: 0o755 });
		await expect(recognise(path, signal)).rejects.toThrow(/does not respond to -h.*cannot use -h/);
	});
});
