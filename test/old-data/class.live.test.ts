// The folder of a class of an earlier version can still be used.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import type { ClusterState } from "../../src/http/contract.ts";
import { PORT_OFFSET } from "../../src/teaching/classroom/programs.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";
import { ScriptedStudent } from "../teaching/classroom/scripted-student.ts";

const bed = new TestBed();
afterAll(() => bed.close());

test("a class of 0.1.0 keeps its students and results, and recognises them by their former keys", async () => {
	const folder = bed.folder();
	cpSync(new URL("0.1.0-class", import.meta.url), folder, { recursive: true });

	const results = readFileSync(join(folder, "results.csv"));
	const [http, port] = [await freePorts(), await freePorts()];

	// Node ids are ports, and those of this folder lie among the ports that the system gives to
	// outgoing connections.
	const basePort = await freePorts(PORT_OFFSET + 3);
	const moved = (text: string): string =>
		text.replaceAll(/\b3470(\d)\b/g, (_, index: string) => String(basePort + Number(index)));
	writeFileSync(join(folder, "class.json"), moved(readFileSync(join(folder, "class.json"), "utf8")));

	const teacher = bed.run([
		"class",
		`--port=${port}`,
		`--http=${http}`,
		"--visitors=off",
		`--base-port=${basePort}`,
		"--data-dir",
		folder,
	]);

	const state = await until(
		"the page answers",
		async () => (await (await fetch(`http://127.0.0.1:${http}/cluster`)).json()) as ClusterState,
	);
	expect(state.lesson!.students).toMatchObject([
		{ id: basePort + 3, name: "ada", level: 1, rules: [] },
		{ id: basePort + 4, name: "ben", level: 1, rules: [] },
	]);

	const ben = await ScriptedStudent.join(port, {
		name: "ben",
		key: "new 1",
		formerKey: "c56697969c75ce32199ef47b1040d017",
	});

	// Ada joined with 8f66c220, whose key was the name.
	const ada = await ScriptedStudent.join(port, { name: "ada", key: "new 2", formerKey: "unknown" });
	expect(ada.id).toEqual(basePort + 3);
	expect(ben.id).toEqual(basePort + 4);
	await teacher.end("SIGTERM");

	// Two columns have been added since.
	const table = readFileSync(join(folder, "results.csv"), "utf8");
	expect(table.replaceAll(/(,[^,\r\n]*){2}$/gm, "")).toBe(moved(results.toString()));
});

test.for([
	["3.0.0/class", 1750, "Zoë-key"],
	["4.0.0-class", 1650, "w6h4t2r9 Zoe at home"],
] as const)("the class in %s keeps every field, and recognises its students", async ([fixture, ids, key]) => {
	const folder = bed.folder();
	cpSync(new URL(`${fixture}/gimps-class`, import.meta.url), folder, { recursive: true });
	const read = (name: string): string => readFileSync(join(folder, name), "utf8");
	const [port, basePort] = [await freePorts(), await freePorts(PORT_OFFSET + 3)];
	const moved = (text: string): string =>
		text.replaceAll(new RegExp(String.raw`\b${ids}(\d)\b`, "g"), (_, index: string) =>
			String(basePort + Number(index)),
		);
	const [stored, results] = [moved(read("class.json")), moved(read("results.csv"))];
	writeFileSync(join(folder, "class.json"), stored);

	const ports = `--port=${port} --http=0 --visitors=off --base-port=${basePort}`;
	const teacher = await bed.run(["class", ...ports.split(" "), "--data-dir", folder]).printed("dashboard: ");
	expect((await ScriptedStudent.join(port, { name: "Zoë", key })).id).toBe(basePort + 3);
	await teacher.end("SIGTERM");
	expect(JSON.parse(read("class.json"))).toMatchObject(JSON.parse(stored));
	expect(read("results.csv")).toBe(results);
});

test("a class of 2.0.0 keeps its students' primes, even if it moves to other ports at once", async () => {
	const folder = bed.folder();
	cpSync(new URL("2.0.0-class", import.meta.url), folder, { recursive: true });
	const withoutIds = (): string => readFileSync(join(folder, "results.csv"), "utf8").replaceAll(/^(\w+),\d+/gm, "$1");
	const before = withoutIds();
	expect(before).toContain("2^3 - 1, 2^5 - 1, 2^7 - 1");

	const ports = `--port=${await freePorts()} --http=0 --visitors=off --base-port=${await freePorts(PORT_OFFSET + 3)}`;
	const teacher = await bed.run(["class", ...ports.split(" "), "--data-dir", folder]).printed("dashboard: ");
	await teacher.end("SIGTERM");
	expect(JSON.parse(readFileSync(join(folder, "class.json"), "utf8")).students).toMatchObject([
		{ primes: [3, 5, 7] },
		{ primes: [] },
	]);
	expect(withoutIds()).toBe(before);
});
