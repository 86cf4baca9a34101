// A node with a user's own respond function. Its errors are logged with file and line, and the node
// continues.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { SERVER, solution } from "../python/styles.ts";
import { TestBed } from "./test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

function write(text: string): string {
	const file = join(bed.folder(), "mine.ts");
	writeFileSync(file, text);
	return file;
}

test("if the function throws, the error is logged with its line, and the node continues", async () => {
	const file =
		write(`enumerate();\nfunction enumerate(): void {}\nexport default function respond(state: object, message: any) {
	return message.data.length;\n}\n`);
	const node = await bed.node(["--respond", file, "--peers", String((await bed.node()).port)]);
	expect(await node.logged("respond failed")).toMatchObject({
		level: "error",
		at: `${file}:4`,
		reason: expect.stringContaining("length"),
	});
	expect((await node.state()).awake).toBe(true);
	expect(node.log.filter(({ msg }) => msg === "respond failed").length).toBeLessThanOrEqual(2);
	expect(await node.end("SIGTERM")).toEqual({ code: 0, signal: null });
});

test("a saved file is used at once, and one that cannot be loaded changes nothing", async () => {
	const throwing = (id: string): string =>
		`export const respond = (state, message) => {\n\tthrow new Error("${id}");\n};\n`;
	const file = write(throwing("first"));
	const node = await bed.node(["--respond", file, "--peers", String((await bed.node()).port)]);
	await node.logged("respond failed", { reason: "first" });
	writeFileSync(file, "export const respond = (;\n");
	await node.logged("respond failed", { at: `${file}:1` });
	writeFileSync(file, throwing("second"));
	await node.logged("respond reloaded");
	await node.logged("respond failed", { reason: "second" });
	expect(await node.end("SIGTERM")).toEqual({ code: 0, signal: null });
});

test.for([
	["a syntax error", "export default function respond() {\n\treturn [;\n}\n", /mine\.ts:2: /],
	["TypeScript that Node cannot strip", "\n\nenum Kind { A }\n", /mine\.ts:3: TypeScript enum/],
] as const)("%s is reported before the node starts", async ([, text, message]) => {
	const command = bed.run(["--respond", write(text), "--data-dir", bed.folder()]);
	expect(await command.ended).toEqual({ code: 1, signal: null });
	expect([command.stdout, command.stderr]).toEqual(["", expect.stringMatching(/^gimps-node: --respond: [^\n]+\n$/)]);
	expect(command.stderr).toMatch(message);
});

test("a node runs the routines of a whole node.py, which is loaded again when it is saved", async () => {
	const file = join(bed.folder(), "node.py");
	const evictsEarly = 'def evict_stale_peers():\n    if STATE["handled"]: STATE["peers"].pop(7001, None)';
	writeFileSync(
		file,
		solution({ top: SERVER, first: 'STATE["handled"] += 1; print("got", msg_type)', bottom: evictsEarly }),
	);
	const node = await bed.node(["--respond", file, "--stale-after", "600"]);
	await bed.peer(node, 7_001);
	await node.logged("peer evicted", { peer: 7_001 });
	await expect.poll(() => node.stderr).toContain("got PING");
	writeFileSync(file, solution());
	await node.logged("respond reloaded");
	await bed.peer(node, 7_001, 100);
	await expect.poll(() => node.peers()).toEqual([7_001]);
	expect(node.log.filter(({ msg }) => msg === "respond failed")).toEqual([]);
	expect(await node.end("SIGTERM")).toEqual({ code: 0, signal: null });
});
