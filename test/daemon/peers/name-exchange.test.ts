// What a --lan node learns from its peers' messages, and whom it tells. No socket is opened.
import { expect, it } from "vitest";
import { NameExchange } from "../../../src/daemon/peers/name-exchange.ts";
import { Clones } from "../../../src/daemon/peers/clones.ts";
import { Labels } from "../../../src/daemon/peers/labels.ts";
import { UnstableLinks } from "../../../src/daemon/peers/unstable-links.ts";
import { diagnose } from "../../../src/protocol/links/diagnosis.ts";

const [OWN, PEER, OTHER] = [2 ** 52, 2 ** 52 + 1, 2 ** 52 + 2];
const ping = (id: number) =>
	({ msg_type: "PING", msg_id: 1, msg_forwarder: id, msg_originator: id, ttl: 0, data: null }) as const;

function lanNode() {
	const clock = { now: 0 };
	const labels = new Labels(
		{ id: OWN, key: "own", name: "lab1" },
		{ keyOf: () => "r7ly7S-mXYZ", signedNameOf: () => "" },
	);
	labels.setLanName(OWN, "lab1");

	const clones = new Clones(
		OWN,
		() => clock.now,
		() => {},
	);
	const sent = new Map();
	const wire = new NameExchange({ id: OWN, usesLan: true, labels, clones }).wrap({
		opened: () => {},
		received: () => {},
		send: (to, message) => to.forEach(({ link }) => sent.set(link, message)),
	});
	const sentField = (link: number, message) => {
		wire.send([{ link, peer: PEER }], message);
		return sent.get(link).msg_lan;
	};

	const open = (link: number, info = {}) =>
		wire.opened({ link, direction: "accepted", address: "", host: `10.0.0.${link}`, loopback: false, ...info });
	const hear = (link: number, id: number, msg_lan?: unknown) =>
		wire.received(link, { kind: "message", message: ping(id) }, JSON.stringify({ msg_lan }));
	for (const link of [2, 3]) open(link);
	return { clock, labels, clones, sentField, open, hear };
}

it("prefers the host name to the address, and that to the key", () => {
	const { labels, hear } = lanNode();
	expect(labels.ofId(PEER)).toBe("key r7ly7S-m");

	hear(2, PEER, { name: 7, run: [], clones: [null, {}] });
	expect(labels.ofId(PEER)).toBe("10.0.0.2");

	hear(2, PEER, { name: "lab2\u0007" });
	hear(3, PEER, { name: "impostor" });
	expect(labels.ofId(PEER)).toBe("lab2");
});

it("tells machines with the same host name apart", () => {
	const { labels, hear } = lanNode();
	hear(2, PEER, { name: "pi" });
	hear(3, OTHER, { name: "pi" });
	expect([labels.ofId(PEER), labels.ofId(OTHER)]).toEqual(["pi (10.0.0.2)", "pi (10.0.0.3)"]);
});

it.each([{ host: "203.0.113.9" }, { swarmKey: "key" }, { isVisitor: true }])("sends no host name to %j", (info) => {
	const { sentField, open, hear } = lanNode();
	hear(2, PEER, { name: "lab2" });
	open(4, info);

	const forwarded = { ...ping(PEER), msg_type: "PRIME", data: 7 } as const;
	expect(sentField(3, forwarded)).toEqual({ name: "lab2" });
	for (const message of [ping(OWN), forwarded]) expect(sentField(4, message)).toBeUndefined();
});

it.each([
	["a node with two addresses", "aaaaaa", 0],
	["a restarted node", "aaabbb", 0],
	["two clones", "ababab", 1],
	["two clones, one of which has stopped", "ababaaaaaaaa", 0],
])("counts the warnings for %s", (_, runs, count) => {
	const { clock, clones, hear } = lanNode();
	for (const [index, run] of runs.split("").entries()) {
		clock.now += 5_000;
		hear(2 + (index % 2), PEER, { run: run.repeat(8) });
	}
	expect(clones.warnings()).toHaveLength(count);
});

it.each([
	["stale", 2, true],
	["stale", 1, false],
	["closed by the peer", 2, false],
	["closed by the peer", 3, true],
	["moved on", 5, false],
])("a link that ended with %j %i times is unstable until it lasts: %s", (reason, times, isUnstable) => {
	const links = new UnstableLinks();
	links.onOpened(0, PEER);
	for (let time = 1; time <= times; time++) {
		links.onClosed(12_000 * time, PEER, reason);
		links.onOpened(12_000 * time, PEER);
	}
	expect(links.problemOf(12_000 * times + 11_000, PEER) !== undefined).toBe(isUnstable);
	expect(links.problemOf(12_000 * times + 45_000, PEER)).toBeUndefined();
});

it("doubts the spelling only of a name that has never resolved", () => {
	expect(diagnose("lab1:5001", "ENOTFOUND").hint).toContain("spelling");
	expect(diagnose("lab1:5001", "ENOTFOUND", true).hint).not.toContain("spelling");
});

it("reports clones in a PRIME, which may be all that a displaced link carries", () => {
	const { clock, sentField, hear } = lanNode();
	const fields = () => sentField(2, { ...ping(OWN), msg_type: "PRIME", data: 2 });
	hear(2, PEER, { run: "aaaaaaaa" });
	expect(fields()).toEqual({ name: "lab1" });

	for (const link of [3, 2, 3]) {
		clock.now += 5_000;
		hear(link, PEER, { run: link === 2 ? "aaaaaaaa" : "bbbbbbbb" });
	}
	expect(fields()).toEqual({ name: "lab1", clones: ["10.0.0.2", "10.0.0.3"] });
});
