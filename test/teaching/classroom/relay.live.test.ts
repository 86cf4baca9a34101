// The address translator rewrites the node ids in messages, and no program can send in the name of
// another.
import { expect, test } from "vitest";
import { Relay } from "../../../src/teaching/classroom/relay.ts";
import type { LinkEvent } from "../../../src/teaching/classroom/messages.ts";
import { AddressTranslator } from "../../../src/teaching/classroom/address-translator.ts";
import { PlainPeer } from "../../helpers/plain-peer.ts";
import { freePorts } from "../../helpers/ports.ts";
import { until } from "../../helpers/until.ts";

const prime = (originator: number, fields: object = {}): string =>
	JSON.stringify({
		msg_type: "PRIME",
		msg_id: 5001,
		msg_forwarder: originator,
		msg_originator: originator,
		ttl: 2,
		data: 5001,
		...fields,
	});

test("the port of a program is replaced by its node id in every field, except in counters that happen to have the same value", async () => {
	const [injectorId, node, port] = [1, await freePorts(), 5001];
	const events: LinkEvent[] = [];
	const translator = new AddressTranslator({
		injectorId,
		sendToRelay: (event) => events.push(event),
		warn: () => {},
		onFlood: () => {},
	});
	translator.addProgram(7, port);
	await translator.openProxy(node);

	const program = await PlainPeer.dial(node, port);
	program.write(`${prime(port, { news: [[port, 17]], msg_originator_addr: "127.0.0.1:5001" })}\n`);
	await until("both events arrived", () => events.length === 2);
	expect(events[0]).toMatchObject({ type: "dials", from: 7, to: node });
	expect(JSON.parse((events[1] as { text: string }).text)).toEqual({
		...JSON.parse(prime(7)),
		news: [[7, 17]],
		msg_originator_addr: "127.0.0.1:7",
	});
	program.socket.destroy();
});

test("a program that dials a node that is down is disconnected", async () => {
	const [injectorId, node, port] = [1, await freePorts(), 5001];
	const relay = new Relay(injectorId);
	const sendToRelay = (event: LinkEvent): void => {
		relay.handleEvent(event);
	};

	const translator = new AddressTranslator({ injectorId, sendToRelay, warn: () => {}, onFlood: () => {} });
	translator.addProgram(7, port);
	relay.join(7, "7", (event) => translator.deliver(event));
	await translator.openProxy(node);

	const program = await PlainPeer.dial(node, port);
	program.send("PING");
	await until("the connection is closed", () => program.isClosed);
	expect(program.received).toEqual([]);
});

test("a program can neither send on the links of others nor close them", () => {
	const relay = new Relay(1);
	const events: LinkEvent[] = [];
	for (const id of [2, 3, 4]) relay.join(id, String(id), (event) => events.push(event));

	relay.handleEvent({ type: "dials", link: 9, from: 2, to: 3 });
	relay.handleEvent({ type: "says", link: 9, from: 4, to: 3, text: prime(4) });
	relay.handleEvent({ type: "hangs up", link: 9, from: 4, to: 3 });
	relay.handleEvent({ type: "dials", link: 9, from: 4, to: 3 });
	relay.handleEvent({ type: "says", link: 9, from: 2, to: 3, text: prime(2) });
	expect(events).toEqual([
		{ type: "dials", link: 9, from: 2, to: 3 },
		{ type: "says", link: 9, from: 2, to: 3, text: prime(2) },
	]);
});

test("a node that floods the network with primes is reported; the others receive few of those, but all its pings", () => {
	const relay = new Relay(1);
	const received: LinkEvent[] = [];
	relay.join(2, "2", () => {});
	relay.join(3, "3", (event) => received.push(event));

	const ends = { link: 9, from: 2, to: 3 };
	relay.handleEvent({ type: "dials", ...ends });

	// A node sends its latest primes again on each new link.
	for (let link = 0; link < 200; link++) {
		expect(relay.handleEvent({ type: "says", ...ends, text: prime(2, { msg_id: 5_000 + (link % 2) }) })).toBe(true);
	}

	received.length = 0;
	const announced = Array.from({ length: 1_000 }, (_, msg_id) =>
		relay.handleEvent({ type: "says", ...ends, text: prime(2, { msg_id, data: 2 }) }),
	);
	expect(announced[0]).toBe(true);
	expect(announced.at(-1)).toBe(false);
	expect(received.length).toBeLessThan(100);

	received.length = 0;
	const ping = prime(2, { msg_type: "PING", ttl: 0, data: null });
	expect(relay.handleEvent({ type: "says", ...ends, text: ping })).toBe(true);
	expect(received).toEqual([{ type: "says", ...ends, text: ping }]);
});

test("the first node that found a prime keeps the credit, even if other programs find it again later", () => {
	const relay = new Relay(1);
	const node = relay.join(2, "2", () => {});
	relay.join(3, "3", () => {});
	relay.creditFinder(31, 3, Date.now() - 60_000);
	relay.handleEvent({ type: "dials", link: 9, from: 2, to: 3 });
	relay.handleEvent({ type: "says", link: 9, from: 2, to: 3, text: prime(2, { data: 31 }) });
	expect(node.state()).toMatchObject({ biggest_prime: 31, biggest_prime_sender: 3 });
});
