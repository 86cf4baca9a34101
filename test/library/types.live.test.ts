// What the compiler says to programs that use the package's declarations.
import { spawnSync } from "node:child_process";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { ROOT } from "../helpers/daemon-process.ts";
import { TestBed } from "../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const RIGHT = `
import { type NodeOptions, startNode } from "gimps-node";
import { createEngine } from "gimps-node/engine";
import type { Message, Respond, Routine, State } from "gimps-node/respond";

const node = await startNode({ port: "5001", peers: 5002, kind: "PRP", exitWhenDone: "true", workers: "all" });
const inferred = { search: "alone", peers: [5001, "lab:5002"] };
await startNode(inferred);
await startNode({ ...inferred, kind: process.env["KIND"] ?? "ll", respond: (state) => [{ do: "hear", peer: state.id }] });
const wrap = (options: NodeOptions) => startNode({ port: 0, ...options });
const annotated: NodeOptions = { search: process.env["SEARCH"] ?? "alone", quiet: String(true) };
await startNode(annotated);
const start: (options?: NodeOptions) => Promise<unknown> = startNode;
declare const optional: NodeOptions | undefined;
await startNode(optional);
const url: string | null = (await node.once("listening")).http;
node.on("message-sent", (fields: Readonly<Record<string, unknown>>) => fields);
const engine = await createEngine();
await engine.test(127n, { kind: "prp" });
await engine.factor(67, { bits: 30 });

// A state that has only the fields of the first release, and functions that use the later ones.
const old: State = { id: 1, peers: [], biggest_prime: 3, biggest_prime_sender: 1, msg_id: 1, hasSeen: () => false };
const full: State = { ...old, now: 1, last_heard: {}, memory: {}, random: () => 0 };
function evict(state: State) {
	state.memory["draw"] = state.random() * 2;
	const stale = Object.entries(state.last_heard).filter(([, at]) => state.now - at > 10);
	return stale.map(([peer]) => ({ do: "evict", peer: Number(peer) }) as const);
}
const routine: Routine = evict;
const respond: Respond = ({ now, random }) => (now > random() ? [] : []);
const stateWith = (changes: Partial<State>): State => ({ ...full, ...changes });
interface OwnState extends State { readonly name: string }
declare const message: Message;
respond(old, message);
respond({ ...old, peers: [2] }, message);
`;

const WRONG = [
	"startNode({ port: true })",
	'startNode({ search: "shraed" })',
	'startNode({ peers: inferred.peers, kind: "fermat" })',
	"startNode({ port: 1, prot: 1 })",
	"startNode({ dataDir: null })",
	"startNode({ exitWhenDone: [1] })",
	"wrap({ port: true })",
	'node.on("listening", ({ prot }) => prot)',
	'engine.test(127, { kind: "fermat" })',
	'evict({ ...old, now: "noon" })',
];

it("accepts the calls of earlier releases, and reports each mistake", () => {
	const folder = bed.folder();
	mkdirSync(join(folder, "node_modules"));
	symlinkSync(ROOT, join(folder, "node_modules/gimps-node"), "junction");
	writeFileSync(join(folder, "main.mts"), RIGHT + WRONG.map((line) => `// @ts-expect-error\n${line};\n`).join(""));

	const strictness = [
		"--strict",
		"--noUncheckedIndexedAccess",
		"--noPropertyAccessFromIndexSignature",
		"--exactOptionalPropertyTypes",
	];

	const platform = [
		"--module",
		"nodenext",
		"--target",
		"esnext",
		"--types",
		"node",
		"--typeRoots",
		`${ROOT}node_modules/@types`,
	];
	const args = [`${ROOT}node_modules/typescript/bin/tsc`, "--noEmit", ...strictness, ...platform, "main.mts"];
	expect(spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8" })).toMatchObject({ stdout: "", status: 0 });
});
