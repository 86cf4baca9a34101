// Loading a user's function for --respond, and protecting the node from its mistakes.
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import {
	guarded,
	readRespond,
	RESPOND_TIMING,
	RespondFileError,
	withReloading,
} from "../../src/respond/respond-file.ts";
import type { Message, Respond, State } from "../../src/protocol/respond.ts";
import { UserOutput } from "../../src/respond/user-output.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { TIMER_SCALE } from "../helpers/fast-timers.ts";

const folder = temporaryFolder(join(tmpdir(), "gimps-node-respond-"));

function write(name: string, text: string): string {
	const file = join(folder, name);
	writeFileSync(file, text);
	return file;
}

const state: State = {
	id: 5_001,
	peers: [5_002],
	biggest_prime: 3,
	biggest_prime_sender: 5_001,
	msg_id: 7,
	hasSeen: () => false,
	now: 100,
	last_heard: { 5_002: 99 },
	memory: {},
	random: Math.random,
};
const ping: Message = { msg_type: "PING", msg_id: 0, msg_forwarder: 5_002, msg_originator: 5_002, ttl: 0, data: null };
const prime: Message = { msg_type: "PRIME", msg_id: 1, msg_forwarder: 5_002, msg_originator: 5_003, ttl: 2, data: 13 };

it("the function is the file's default export, or the export respond", async () => {
	const one = await readRespond(write("one.ts", `export default (state: object): unknown => [{ do: "remember" }];`));
	const other = await readRespond(write("other.mjs", `export function respond() { return [{ do: "remember" }]; }`));
	for (const respond of [one, other]) {
		expect(guarded(respond, "x", () => {})(state, ping)).toEqual([{ do: "remember" }]);
	}
});

const unreadable: readonly [name: string, text: string, expected: RegExp][] = [
	["syntax.ts", "export default function respond() {\n\treturn [;\n}\n", /syntax\.ts:2: /],
	["throws.ts", "const kind: string = 'x';\nnowhere();\n", /throws\.ts:2: nowhere is not defined/],
	["nothing.ts", "export const answer = 3;\n", /nothing\.ts: it exports no function/],
];

it.each(unreadable)("%s is reported in one line", async (name, text, expected) => {
	const reading = readRespond(write(name, text));
	await expect(reading).rejects.toThrow(RespondFileError);
	await expect(reading).rejects.toThrow(expected);
});

it("a missing file is reported in one line", async () => {
	for (const file of [join(folder, "none.ts"), folder]) {
		await expect(readRespond(file)).rejects.toThrow(`--respond: ${file}: there is no such file`);
	}
	await expect(readRespond(folder)).rejects.toThrow("this is a folder");
});

it("a function in Python can use the names of the original Python exercise, and its errors name its lines", async () => {
	const file = write(
		"mine.py",
		"def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):\n\tupdate_last_heard_from(msg_forwarder)\n\tSTATE[data]\n",
	);
	const problems: object[] = [];
	const respond = guarded(await readRespond(file), file, (problem) => problems.push(problem));
	expect(respond(state, prime)).toEqual([]);
	expect(problems).toEqual([{ at: `${file}:3`, reason: "KeyError: 13" }]);

	const solution = await readRespond(fileURLToPath(new URL("../teaching/judge/solutions/respond.py", import.meta.url)));
	const copy = { ...prime, msg_forwarder: 5_001, ttl: 1 };
	expect(solution({ ...state, peers: [5_002, 5_004] }, prime)).toEqual([
		{ do: "hear", peer: 5_002 },
		{ do: "hear", peer: 5_003 },
		{ do: "remember" },
		{ do: "believe", exponent: 13, sender: 5_003 },
		{ do: "send", to: [5_004], message: copy },
	]);
	expect(solution({ ...state, hasSeen: () => true }, prime)).toEqual([{ do: "hear", peer: 5_002 }]);
	await expect(readRespond(write("wrong.py", "def respond():\n\treturn (\n"))).rejects.toThrow(
		/wrong\.py:\d: SyntaxError/,
	);
	await expect(readRespond(write("none.py", "x = 1\n"))).rejects.toThrow(/none\.py: .*there is no function/);
});

it("an error in the function is logged once with file and line, and the message is not answered", async () => {
	const file = write("late.ts", `export default (state: any, message: any) => {\n\treturn message.data.primes;\n};\n`);
	const problems: object[] = [];
	const respond = guarded(await readRespond(file), file, (problem) => problems.push(problem));
	expect(respond(state, ping)).toEqual([]);
	expect(respond(state, ping)).toEqual([]);
	expect(problems).toEqual([{ at: `${file}:2`, reason: expect.stringContaining("primes") }]);
});

const invalidAnswers: readonly [what: string, answer: unknown, message: Message, reason: RegExp][] = [
	["nothing", undefined, ping, /not a list/],
	["a promise", Promise.resolve([]), ping, /promise/],
	["a string in place of an action", ["remember"], ping, /"remember" is not an action/],
	["an unknown action", [{ do: "forward" }], ping, /no such action/],
];

it.each(invalidAnswers)(
	"%s is not a valid answer, and none of its actions is performed",
	(_what, answer, message, reason) => {
		const problems: object[] = [];
		const actions = Array.isArray(answer) ? [{ do: "remember" }, ...(answer as unknown[])] : answer;
		expect(guarded((() => actions) as Respond, "mine.ts", (problem) => problems.push(problem))(state, message)).toEqual(
			[],
		);
		expect(problems).toEqual([{ at: "mine.ts", reason: expect.stringMatching(reason) }]);
	},
);

it.each([
	[{ do: "hear", peer: 9 }, prime, "9 not marked as alive: it is neither the sender"],
	[{ do: "hear", peer: "5002" }, prime, '"5002" not marked as alive: it is not an id'],
	[{ do: "believe", exponent: 13, sender: 5_002 }, ping, "13 not recorded as the largest: a PING has no prime"],
	[{ do: "believe", exponent: 13 }, prime, "13 not recorded as the largest: the sender is undefined"],
])("%j costs only that action", (action, message, reason) => {
	const problems: object[] = [];
	const respond = guarded((() => [action, { do: "remember" }]) as Respond, "mine.ts", (each) => problems.push(each));
	expect(respond(state, message)).toEqual([{ do: "remember" }]);
	expect(problems).toEqual([{ at: "mine.ts", reason: expect.stringContaining(reason) }]);
});

it.each([
	["PRIME not sent: ttl is -1", { message: { ...prime, ttl: -1 } }, /^{.*} is not a valid message: bad-field ttl$/],
	["PONG not sent: msg_forwarder is missing", { message: { msg_type: "PONG" } }, /not a valid message: bad-field/],
	['message not sent: msg_type is "pong"', { message: { ...ping, msg_type: "pong" } }, /is not a PING/],
	["message not sent: message is missing", { message: undefined }, /not a valid message/],
	['PING not sent: to is "all"', { to: "all" }, /list of node ids/],
])("an invalid send costs only that send: %s", (text, fields, reason) => {
	const problems: object[] = [];
	const valid = [{ do: "remember" }, { do: "send", to: [5_002], message: ping }];
	const actions = [{ ...valid[1], ...fields }, ...valid];
	const respond = guarded((() => actions) as Respond, "mine.ts", (problem) => problems.push(problem));
	expect(respond(state, prime)).toEqual(valid);
	expect(respond.output.state().output).toMatchObject([{ text, is_error: true }]);
	expect(problems).toEqual([{ at: "mine.ts", reason: expect.stringMatching(reason) }]);
});

it("a hole in the list of actions, as a doubled comma leaves it, is not a valid answer", () => {
	const problems: object[] = [];
	const actions = [{ do: "remember" }];
	actions[2] = { do: "remember" };
	expect(guarded((() => actions) as Respond, "mine.ts", (problem) => problems.push(problem))(state, ping)).toEqual([]);
	expect(problems).toEqual([{ at: "mine.ts", reason: "undefined is not an action" }]);
});

it("the same mistake is logged once, although the messages differ", () => {
	const problems: object[] = [];
	const respond = guarded(
		(_state, message) => [{ do: "send", to: [5_002], message: { ...message, msg_type: "PONG" } as Message }],
		"mine.ts",
		(problem) => problems.push(problem),
	);
	for (let msg_id = 0; msg_id < 5; msg_id++) respond(state, { ...prime, msg_id });
	expect(problems).toEqual([{ at: "mine.ts", reason: expect.stringContaining("bad-field data") }]);
});

it("a function may change its copy of the message", () => {
	const changes: Respond = (_state, message) => {
		Object.assign(message, { ttl: message.ttl - 1, msg_forwarder: 5_001 });
		return [
			{ do: "hear", peer: 5_002 },
			{ do: "send", to: [5_004], message },
		];
	};
	expect(guarded(changes, "mine.ts", () => {})(state, prime)).toEqual([
		{ do: "hear", peer: 5_002 },
		{ do: "send", to: [5_004], message: { ...prime, ttl: 1, msg_forwarder: 5_001 } },
	]);
	expect(prime).toMatchObject({ ttl: 2, msg_forwarder: 5_002 });
});

it("a function that never ends is stopped, and that is logged", () => {
	const problems: object[] = [];
	const loops = (): never => {
		for (;;);
	};
	expect(guarded(loops, "mine.ts", (problem) => problems.push(problem), 50)(state, ping)).toEqual([]);
	expect(problems).toEqual([{ at: "mine.ts", reason: expect.stringContaining("timed out") }]);
});

it("a thousand different errors do not fill the log", () => {
	let logged = 0;
	let count = 0;
	const respond = guarded(
		() => {
			throw new Error(`no. ${"x".repeat(count++)}`);
		},
		"mine.ts",
		() => logged++,
	);
	for (let time = 0; time < 1_000; time++) respond(state, ping);
	expect(logged).toBe(64);
});

it("a routine's mistake is logged with its name, and has no effect", async () => {
	const text = `export default () => [];
export const send_pings_to_everyone = () => [{ do: "evict", peer: 5002 }, { do: "remember" }];
export const evict_stale_peers = (state) => Object.keys(state.last_heard).map((peer) => ({ do: "evict", peer }));`;
	const reasons: string[] = [];
	const { routines } = guarded(await readRespond(write("hard.mjs", text)), "hard.mjs", ({ reason }) =>
		reasons.push(reason),
	);
	expect(routines!.send_pings_to_everyone!(state)).toEqual([]);
	expect(routines!.evict_stale_peers!(state)).toEqual([]);
	expect(reasons).toEqual([
		'send_pings_to_everyone: {"do":"remember"}: the actions of a routine are "send" and "evict"',
		'evict_stale_peers: {"do":"evict","peer":"5002"}: "peer" must be a node id, which is a number',
	]);
});

it("a file may import the types in either way, wherever it is", async () => {
	const text =
		'import { type Respond } from "gimps-node/respond";\nexport const respond: Respond = () => [{ do: "remember" }];';
	expect((await readRespond(write("typed.ts", text)))(state, ping)).toEqual([{ do: "remember" }]);
});

const PYTHON_HEAD = "def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):\n";

it("RESPOND.PY is Python, and its endless loop is stopped at its line while other messages are answered", async () => {
	const file = write("RESPOND.PY", `${PYTHON_HEAD}\twhile ttl == 0: pass\n\tupdate_last_heard_from(msg_forwarder)\n`);
	const problems: object[] = [];

	const unguarded = await readRespond(file);
	const respond = guarded(unguarded, file, (problem) => problems.push(problem), 10);
	guarded(unguarded, file, () => {})(state, prime);
	for (let count = 0; count < 30; count++) expect(respond(state, ping)).toEqual([]);
	expect(problems[0]).toEqual({ at: `${file}:2`, reason: expect.stringContaining("timed out") });
	expect(guarded(unguarded, file, () => {})(state, prime)).toEqual([{ do: "hear", peer: 5_002 }]);
});

it("after a loop that Python cannot interrupt, the corrected file works", { tags: "long" }, async () => {
	const file = write("stuck.py", `import itertools\n${PYTHON_HEAD}\tsum(itertools.count())\n`);
	const reasons: string[] = [];
	const respond = guarded(await readRespond(file), file, ({ reason }) => reasons.push(reason), 1_000);
	for (let count = 0; count < 30; count++) expect(respond(state, ping)).toEqual([]);
	expect(reasons).toEqual([expect.stringContaining("timed out"), expect.stringContaining("Python has stopped")]);

	write("stuck.py", `${PYTHON_HEAD}\tupdate_last_heard_from(msg_forwarder)\n`);
	expect(guarded(await readRespond(file), file, () => {})(state, ping)).toEqual([{ do: "hear", peer: 5_002 }]);
});

it.for([
	["loops.mjs", "export default () => [];\nfor (;;);\n", /loops\.mjs: .*did not finish running/],
	["waits.mjs", "export default () => [];\nawait new Promise(() => {});\n", /waits\.mjs: .*did not finish running/],
	["loops.py", `${PYTHON_HEAD}\tpass\nwhile True: pass\n`, /loops\.py.*timed out/],
] as const)("%s, which never finishes loading, is given up", { tags: "long" }, async ([name, text, expected]) => {
	// The file that only waits costs no processor time, and keeps the real limit.
	const loadMs = RESPOND_TIMING.loadMs * (name.startsWith("loops") ? TIMER_SCALE : 1);
	await expect(readRespond(write(name, text), { loadMs })).rejects.toThrow(expected);
});

it("a node that restarts continues with the latest version", async () => {
	const file = write("versions.mjs", "export default () => [];");
	const first = await readRespond(file);
	const events: string[] = [];
	let isStopping = false;
	const start = () =>
		withReloading(
			first,
			file,
			{
				write: (name) => {
					events.push(name);
				},
			},
			() => isStopping,
		);
	start();

	// The watcher notices only changes after its first look at the file.
	const saveAndCheck = (): string[] => {
		write("versions.mjs", 'export default () => [{ do: "remember" }];');
		return events;
	};
	await expect.poll(saveAndCheck, { interval: 1_000 }).toContain("respond-reloaded");
	expect(start()(state, ping)).toEqual([{ do: "remember" }]);
	isStopping = true;
});

it("the error of a failed load disappears, even if the next load follows immediately", () => {
	const output = new UserOutput();
	output.add("error", "SyntaxError", null);

	const lastOld = output.sequence;
	output.add("printed", "loading", null);
	output.discardOldVersion(lastOld);
	expect(output.state().output).toMatchObject([{ text: "loading" }]);
});

it("a file that an editor has emptied, but not yet written, causes no error", async () => {
	const file = write("saving.py", `${PYTHON_HEAD}\tpass\n`);
	const events: string[] = [];
	const respond = withReloading(
		await readRespond(file),
		file,
		{
			write: (name) => {
				events.push(name);
			},
		},
		() => true,
	);

	write("saving.py", "");
	expect(respond.isReloading!()).toBe(true);

	await new Promise(setImmediate);
	write("saving.py", `${PYTHON_HEAD}\tpass\n`);
	await expect.poll(() => events).toEqual(["respond-reloaded"]);
});
