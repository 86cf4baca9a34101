// A node with a user's own respond function. Its errors are logged with file and line, and the node
// continues.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { SERVER, solution } from "../../respond/python/styles.ts";
import { CLI } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { QUICK_PYTHON } from "../../teaching/quick-python.ts";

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
	expect(command.log).toMatchObject([{ level: "fatal", reason: expect.stringMatching(message) }]);
	expect(command.stderr).toMatch(/^gimps-node: --respond: [^\n]+\n$/);
	expect(command.stderr).toMatch(message);
});

test("a node runs the routines of a whole node.py, which is loaded again when it is saved", async () => {
	const file = join(bed.folder(), "node.py");
	const evictsEarly = 'def evict_stale_peers():\n    if STATE["handled"]: STATE["peers"].pop(7001, None)';
	writeFileSync(
		file,
		solution({ top: SERVER, first: 'STATE["handled"] += 1; print("got", msg_type)', bottom: evictsEarly }),
	);

	const node = await bed.node(["--respond", file], { env: QUICK_PYTHON });
	await node.logged("routines chosen", { evict_stale_peers: "file", send_pings_to_everyone: "node" });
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

/** Starts a node in a folder with these files. The last is that of --respond. */
async function nodeWith(files: Readonly<Record<string, string>>, ...args: string[]) {
	const folder = bed.folder();
	mkdirSync(join(folder, "parts"));
	for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);

	const program = ["sh", "-c", 'cd "$0" && exec "$@"', folder, process.execPath, CLI] as const;
	const peer = String((await bed.node()).port);
	return {
		folder,
		node: await bed.node(["--respond", ...Object.keys(files).slice(-1), "--peers", peer, ...args], {
			program,
			env: QUICK_PYTHON,
		}),
	};
}

const THROWS = '() => { throw new Error("first"); }';

test.for([
	["module.exports", { "a.js": `module.exports = { respond: ${THROWS} };` }],
	["a required file", { "b.cjs": `module.exports = ${THROWS};`, "a.cjs": 'module.exports = require("./b.cjs");' }],
	[
		"a file that is imported indirectly by one that checks the command line",
		{
			"c.ts": `export const respond = ${THROWS};`,
			"b.mjs": 'export * from "./c.ts";',
			"a.ts": 'export * from "./b.mjs"; if (!process.argv.includes("--respond")) process.exit(1);',
		},
	],
] as const)("a change of %s is used at once", async ([, files]) => {
	const { folder, node } = await nodeWith(files);
	const [name, text] = Object.entries(files)[0]!;
	await node.logged("respond failed", { reason: "first", at: `${name}:1` });
	writeFileSync(join(folder, name), text.replace("first", "second"));
	await node.logged("respond failed", { reason: "second" });
});

test("a change that Node cannot load is not reported as loaded", async () => {
	const { folder, node } = await nodeWith({
		"b.mjs": "export default () => [];",
		"a.cjs": 'module.exports = require("./b.mjs").default;',
	});
	writeFileSync(join(folder, "b.mjs"), `export default ${THROWS};`);
	expect(await node.logged("respond failed")).toMatchObject({ reason: expect.stringContaining("restart the node") });
	expect(node.stdout).not.toContain("respond reloaded");
});

test("Python imports from its folder and writes to real files, and an option wins over its routine", async () => {
	const elsewhere = join(bed.folder(), "debug.log");
	const top = `${SERVER}import logging\nfrom parts import rules
logging.basicConfig(filename=${JSON.stringify(elsewhere)}, force=True)\nlog = open("open.log", "a")`;
	const first = "log.write(rules.TEXT); logging.warning(rules.TEXT)";
	const bottom = 'def evict_stale_peers():\n    1 / 0\ndef send_pings_to_everyone():\n    "To do."\n    pass';
	const files = { "parts/rules.py": 'TEXT = "first"', "node.py": solution({ top, first, bottom }) };
	const { folder, node } = await nodeWith(files, "--stale-after", "600");
	await node.logged("routines chosen", { evict_stale_peers: "node", send_pings_to_everyone: "node" });
	await expect.poll(() => readFileSync(join(folder, "open.log"), "utf8")).toContain("first");

	writeFileSync(join(folder, "parts/rules.py"), "\nTEXT = nothing");
	expect(await node.logged("respond failed")).toMatchObject({ reason: expect.stringContaining("(rules.py, line 2)") });

	writeFileSync(join(folder, "parts/rules.py"), 'TEXT = "again"');
	await expect.poll(() => readFileSync(elsewhere, "utf8")).toContain("again");
	expect(readdirSync(folder)).toEqual(["node.py", "open.log", "parts"]);
});
