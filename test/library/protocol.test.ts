// The entry point `gimps-node/protocol`, called with anything.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { createCore, parseLine } from "../../src/library/protocol.ts";
import { anyValue, CLEAR_MESSAGE, mostly, someOf } from "./arbitrary-values.ts";

const PING = { msg_type: "PING", msg_id: 1, msg_forwarder: 2, msg_originator: 2, ttl: 0, data: null } as const;
const PRIME = { ...PING, msg_type: "PRIME", data: 127 } as const;

it("a core is refused clearly, or answers a PING with a valid PONG", async () => {
	const options = someOf({
		id: fc.nat(1),
		firstMessageId: fc.nat(),
		searches: fc.boolean(),
		random: fc.constant(() => 0),
	});
	const property = fc.property(options, (given) => {
		let core;
		try {
			core = createCore(given);
			core.handle(0, { type: "start" });
		} catch (error) {
			expect((error as Error).message).toMatch(CLEAR_MESSAGE);
			return;
		}

		const outputs = core.handle(1, { type: "message", message: { ...PING, msg_forwarder: 99, msg_originator: 99 } });
		const line = JSON.stringify(outputs.find((output) => output.type === "send")?.message);
		expect(parseLine(line)).toMatchObject({ message: { msg_type: "PONG" } });
	});
	await fc.assert(property, { numRuns: 300 });
});

it("a refused input changes nothing, and an accepted one leaves a valid state", async () => {
	const message = fc.oneof(
		fc.constantFrom(PING, PRIME),
		anyValue.map((data) => ({ ...PRIME, data })),
	);
	const input = someOf({
		type: fc.constantFrom("timer", "message", "alive", "linked", "found", "claim", "verdict", "reset", "tick"),
		peer: fc.nat(4),
		exponent: fc.constant(31),
		verdict: fc.constantFrom("prime", "composite"),
		message,
		claim: message,
	});
	const property = fc.property(fc.array(fc.tuple(mostly(fc.nat(20_000)), input)), (calls) => {
		const options = { id: 1, searches: true, random: () => 0.5 };
		const [core, control] = [createCore(options), createCore(options)];
		for (const [now, given] of [[0, { type: "start" }] as const, ...calls]) {
			let outputs;
			try {
				outputs = core.handle(now, given);
			} catch (error) {
				expect((error as Error).message).toMatch(CLEAR_MESSAGE);
				continue;
			}
			expect(outputs).toEqual(control.handle(now, given));
		}

		const { peers, largest } = core.status();
		expect([...peers, largest.exponent, Math.floor(core.timerAt())].every(Number.isInteger)).toBe(true);
		expect(core.status()).toEqual(control.status());
	});
	await fc.assert(property, { numRuns: 300 });
});

it.each([
	["data", Object(127)],
	["ttl", { toJSON: () => 3 }],
	["msg_type", Object("PRIME")],
])("a message is refused if only the JSON of its %s is valid", (field, value) => {
	const core = createCore({ id: 1 });
	core.handle(0, { type: "start" });
	const message = { ...PRIME, [field]: value };
	expect(() => core.handle(1, { type: "message", message })).toThrow(`input.message.${field} must be`);
});

it("parseLine() calls any other value a fault", async () => {
	await fc.assert(
		fc.property(anyValue, (value) => {
			expect(parseLine(value as string).kind).toBe("fault");
		}),
	);
});
