// A node, `work` and a class of 1.0.0 keep their keys and results, and half-done work continues.
import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import type { ClusterState } from "../../src/http/contract.ts";
import { PORT_OFFSET } from "../../src/teaching/classroom/programs.ts";
import { preloadArgs } from "../cli/gimps-node.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";
import { ScriptedStudent } from "../teaching/classroom/scripted-student.ts";
import { parseResults } from "./old-folder.ts";

const bed = new TestBed();
afterEach(() => bed.close());

/** A minute after the node had stopped. */
const RESTARTED_AT_MS = 1_798_382_232_000;

const read = (...names: string[]): string => readFileSync(join(...names), "utf8");

function copyOf(fixture: string, target: string = bed.folder()): string {
	cpSync(join(import.meta.dirname, fixture), target, { recursive: true });
	return target;
}

async function run(...args: string[]): Promise<{ stdout: string; stderr: string }> {
	const command = bed.run(args);
	expect((await command.ended).code, command.stderr).toBe(0);
	return command;
}

it("a node keeps its key, its results, its trust, its reservations and its proofs", async () => {
	const folder = copyOf("1.0.0/data");
	const proofs = (): string[] =>
		readdirSync(join(folder, "node-22200", "proofs")).filter((name) => name.endsWith(".proof"));
	const proofsBefore = proofs();

	// Reservations time out, so the node's clock is put back.
	const clock = preloadArgs(`const lag = ${Date.now() - RESTARTED_AT_MS}, now = Date.now;
		Date.now = () => now() - lag;`);
	const node = await bed.node(["--data-dir", folder, "--id", "22200", "--from", "9680", "--to", "220700"], {
		env: { NODE_OPTIONS: clock.join(" ") },
	});

	const reservations = [216_103, 220_573, 220_613, 220_663, 220_681, 220_687, 220_699].map((exponent) => ({
		exponent,
	}));
	await expect
		.poll(() => node.state())
		.toMatchObject({
			key: "zEgmiieZ9ngTkwPb5zT1TZAQPUTtd7c_6dKx0c5bu2M",
			biggest_prime: 9_689,
			search: { records: 43, keys: { known: 1 }, reservations },
		});
	await node.end("SIGTERM");
	expect(parseResults((await run("results", "--data-dir", folder)).stdout)).toMatchObject(
		parseResults(read(import.meta.dirname, "1.0.0", "expected-results.txt")),
	);
	expect(proofs()).toEqual(proofsBefore);
});

it("a node continues its test with the residues for its proof", { tags: "long" }, async () => {
	const folder = copyOf("1.0.0/data");
	const range = ["--data-dir", folder, "--from", "216103", "--to", "216103"];
	await run(...range, "--id=22200", `--port=${await freePorts()}`, "--prove-above=0", "--nice=0", "--exit-when-done");
	await run("results", "--node=22200", ...range, "--export", folder);
	expect(parseResults(read(folder, "results.json.txt"))).toMatchObject([
		{ res64: "3C9588865E7FBD4A", "shift-count": 198_389, proof: { md5: "ea95387b19e1dbf7d882ab3855932665" } },
	]);
});

it("a node divides its cores as it has measured", async () => {
	const folder = copyOf("1.0.0/data");
	const file = join(folder, "node-22200", "cores.json");
	writeFileSync(file, read(file).replace("AMD EPYC", cpus()[0]?.model.trim() ?? process.arch));

	const node = await bed.node(["--data-dir", folder, "--id=22200", "--workers", "1", "--cores=2", "--from=20000000"]);
	expect(await node.logged("cores divided")).toMatchObject({ workers: 2, threads: 1 });
	expect(node.stdout).not.toContain("measuring cores");
});

it("work continues the second stage of P-1", { tags: "long" }, async () => {
	const folder = copyOf("1.0.0-work");
	copyOf("1.0.0-work/data", join(folder, "gimps-data"));

	const { stdout, stderr } = await run("work", "--dir", folder, "--exit-when-done", "--nice=0", "--memory=1");
	expect(stderr).toContain("262034");
	expect(parseResults(stdout)).toMatchObject([{ factors: ["216922398223"] }]);
	expect(read(folder, "worktodo.txt")).toBe("# my own list\n");
});

it("a class keeps its students and their results", async () => {
	const folder = copyOf("1.0.0-class");
	const [http, port, basePort] = [await freePorts(), await freePorts(), await freePorts(PORT_OFFSET + 3)];
	// Node ids are ports, and those of the folder may be in use.
	const moved = (name: string): string =>
		read(folder, name).replaceAll(/\b2250(\d)\b/g, (_, index: string) => String(basePort + Number(index)));
	const rows = moved("results.csv").trim().split("\r\n");
	writeFileSync(join(folder, "class.json"), moved("class.json"));

	const ports = [`--port=${port}`, `--http=${http}`, "--visitors=off", `--base-port=${basePort}`];
	const teacher = bed.run(["class", ...ports, "--data-dir", folder]);
	const state = await until(
		"the page answers",
		async () => (await (await fetch(`http://127.0.0.1:${http}/cluster`)).json()) as ClusterState,
	);
	expect(state.lesson!.students).toMatchObject([
		{ id: basePort + 3, name: "ada", level: 1 },
		{ id: basePort + 4, name: "ben", level: 0 },
	]);

	const ben = await ScriptedStudent.join(port, { name: "ben", key: "0fcee3c331aec5a0016d248ce8bb4af5" });
	expect(ben.id).toBe(basePort + 4);
	await teacher.end("SIGTERM");

	// Columns may be added at the end.
	for (const row of rows) expect(read(folder, "results.csv")).toContain(row);
});
