// What a user's respond function prints, throws and stores, as a real node reports it in GET /state.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import type { NodeState } from "../../src/status/node-state.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const PYTHON = `print("secret at load")
class Hangs:
    def __repr__(self):
        while True: pass
def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    update_last_heard_from(msg_forwarder)
    if msg_type == PING:
        send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0, "data": None}, False)
    if msg_type == PONG:
        for _ in range(5000): print("secret" * 100)
    if msg_type == PRIME:
        STATE.update(count=7, seen=set(range(100000)), cycle=STATE, huge=2**10000000, odd=Hangs())
        log_message("secret prime")
        log_error("secret")
        raise KeyError("secret")
`;
const JAVASCRIPT = `console.log("secret at load");
export default function respond({ id, memory }, message) {
	const peer = message.msg_forwarder;
	const pong = { ...message, msg_type: "PONG", msg_forwarder: id, msg_originator: id };
	if (message.msg_type === "PING") return [{ do: "hear", peer }, { do: "send", to: [peer], message: pong }];
	if (message.msg_type === "PONG") {
		for (let line = 0; line < 5000; line++) console.log("secret".repeat(100));
		return [];
	}
	const seen = new Set(Array(100000).keys());
	const odd = { get hangs() { for (;;); } };
	Object.assign(memory, { count: 7, seen, cycle: memory, huge: 1n << 10000000n, odd });
	console.log("\\x1b[31msecret %s", "prime");
	console.error("error: secret");
	throw new Error("secret");
}`;

test.each([
	["respond.py", PYTHON],
	["respond.mjs", JAVASCRIPT],
])("the output and the fields of %s are bounded text, which no peer receives", async (name, code) => {
	const folder = bed.folder();
	writeFileSync(join(folder, name), code);
	const [port, http] = [await freePorts(), await freePorts()];
	bed.run(`--port ${port} --http ${http} --workers 0 --stale-after 600 --respond ${name}`.split(" "), { cwd: folder });
	const get = async (path: string) => (await fetch(`http://127.0.0.1:${http}/${path}`)).text();
	const read = async () => (JSON.parse(await get("state")) as NodeState).respond!;
	expect((await until("the node answers", read)).output).toMatchObject([{ text: "secret at load", message: null }]);

	const peer = await bed.peer({ port }, 9);
	const { msg_id } = peer.send("PRIME", { data: 61, ttl: 1 });
	peer.send("PONG");
	await peer.ping();
	const { output, fields } = await read();
	expect(output.filter(({ message }) => message?.msg_id === msg_id)).toMatchObject([
		{ text: "secret prime", is_error: false },
		{ text: "error: secret", is_error: true },
		{ text: expect.stringMatching(`^${name}:15: .*secret`), is_error: true },
	]);
	expect(output.filter((line) => line.is_notice !== true).length).toBeLessThanOrEqual(43);
	expect(output.some(({ text }) => /\d+ lines omitted/.test(text))).toBe(true);
	expect(fields.map((field) => field.name)).toEqual(["count", "seen", "cycle", "huge", "odd"]);
	expect(fields.slice(0, 2)).toMatchObject([{ value: "7" }, { value: expect.stringContaining("100000 items: 0, 1") }]);
	for (const text of [...output.map((line) => line.text), ...fields.map(({ value }) => value)]) {
		expect(text.length).toBeLessThanOrEqual(300);
	}
	expect(JSON.stringify(peer.received) + (await get("message_log"))).not.toContain("secret");
});
