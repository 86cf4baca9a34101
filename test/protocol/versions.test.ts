// Tests the compatibility of shared search messages: with recorded lines of released versions, and
// with possible later versions.
import { readFileSync, globSync } from "node:fs";
import { describe, expect, it } from "vitest";
import type { NodeOutput } from "../../src/protocol/events.ts";
import { LEASE_RATE } from "../../src/protocol/limits.ts";
import { parseMessage } from "../../src/protocol/messages/parse.ts";
import { wireForm } from "../../src/protocol/messages/kinds.ts";
import { Node } from "../../src/protocol/node.ts";
import { TIMING } from "../../src/protocol/base/routines.ts";
import type { SharedPayload, SignedLease } from "../../src/search/payloads.ts";
import type { Batch } from "../../src/search/batch.ts";

/** The recorded lines that nodes of each release sent (test/promises/wire.ts). */
const RELEASES = new URL("releases/", import.meta.url);

type Line = Readonly<Record<string, unknown>>;

function linesOf(release: string): Line[] {
	const lines = readFileSync(new URL(release, RELEASES), "utf8").split("\n").filter(Boolean);
	return lines.map((line): Line => JSON.parse(line));
}

/** A node of the current version with a link to one of another version. */
class CurrentNode {
	readonly #node = new Node(
		{
			id: 5_001,
			key: "A".repeat(43),
			peers: [],
			advertise: null,
			timing: TIMING,
			primeTtl: 2,
			firstMessageId: 100,
			searches: false,
		},
		{
			random: () => 0.5,
			refutes: () => false,
			secondsPerCheck: () => 1,
			challenge: () => "C".repeat(43),
			sign: () => "S".repeat(86),
		},
	);

	constructor() {
		this.#node.handle(0, { type: "start", restored: { primes: [], peers: [] } });
		const host = "10.0.0.2";
		this.#node.handle(0, {
			type: "opened",
			opened: { link: 1, direction: "accepted", address: `${host}:4`, host, loopback: false },
		});
	}

	receive(line: Line): NodeOutput[] {
		return this.#node.handle(1, { type: "received", link: 1, received: parseMessage(JSON.stringify(line)) });
	}

	/** Sends a payload, and returns the lines that the other node receives. */
	send(payload: SharedPayload): Line[] {
		const outputs = this.#node.handle(2, { type: "send", to: [{ link: 1, peer: 1 }], payload });
		return outputs.flatMap((output): Line[] =>
			output.type === "send" ? [JSON.parse(JSON.stringify(wireForm(output.message)))] : [],
		);
	}
}

function penaltiesIn(outputs: readonly NodeOutput[]): NodeOutput[] {
	return outputs.filter(({ type }) => type === "fault" || type === "close-link" || type === "ban");
}

describe.each(globSync("*", { cwd: RELEASES }))("a peer running %s", (release) => {
	const all = linesOf(release);
	const senders = [...Map.groupBy(all, (line) => line["msg_forwarder"]).values()];

	it("has all its fields parsed", () => {
		// Lines of version 1 are converted.
		for (const line of all.filter(
			({ msg_type, data }) => Array.isArray(data) || !/LEASE|WANT/.test(String(msg_type)),
		)) {
			expect(parseMessage(JSON.stringify(line))).toMatchObject({ message: line });
		}
	});

	it.for(senders.map((lines) => ({ lines })))("is understood and not penalized (%#)", ({ lines }) => {
		const node = new CurrentNode();
		for (const line of lines) {
			const outputs = node.receive(line);
			expect(penaltiesIn(outputs)).toEqual([]);
			const isSearchMessage = !["KEY", "PROOF", "PRIME", "PING", "PONG"].includes(String(line["msg_type"]));
			expect(outputs.filter(({ type }) => type === "shared-message")).toHaveLength(isSearchMessage ? 1 : 0);
		}
	});

	it("is answered in its own version", () => {
		const node = new CurrentNode();
		const lease = {
			key: "K".repeat(43),
			number: 1,
			cells: [8_192],
			seconds: 60,
			sig: "S".repeat(86),
		} satisfies SignedLease;
		const batch = {
			key: lease.key,
			seq: 1,
			prev: "",
			time: 0,
			records: [[3, "F", "7"]],
			sig: lease.sig,
		} satisfies Batch;
		for (const line of senders[0]!) node.receive(line);

		const sent = {
			LEASE: node.send({ msg_type: "LEASE", data: [lease, { ...lease, number: 2 }] }),
			WANT: node.send({
				msg_type: "WANT",
				data: [
					[lease.key, 1, 2],
					[lease.key, 3, 1],
				],
			}),
			RESULT: node.send({ msg_type: "RESULT", data: [batch, { ...batch, seq: 2 }] }),
		};
		for (const [type, ours] of Object.entries(sent)) {
			const [theirs] = all.filter(({ msg_type }) => msg_type === type);
			for (const { data } of ours) expect(shapeOf(data)).toEqual(shapeOf(theirs!["data"]));
			expect(new Set(ours.map(({ msg_id }) => msg_id)).size).toBe(ours.length);
		}
	});
});

/**
 * The shape of a value: for an array that of its first element, for an object its field names, and
 * otherwise its type.
 */
function shapeOf(value: unknown): unknown {
	if (Array.isArray(value)) return [typeof value[0] === "object" ? shapeOf(value[0]) : typeof value[0]];
	return typeof value === "object" && value !== null ? Object.keys(value).toSorted() : typeof value;
}

describe("a peer running a newer version", () => {
	const envelope = { msg_forwarder: 6_000, msg_originator: 6_000, ttl: 0 };
	const have = { ...envelope, msg_type: "HAVE", msg_id: 1, data: { journals: "otherwise", version: 3 } };

	it("is not penalized for unreadable messages", () => {
		const node = new CurrentNode();
		expect(node.receive(have)).toContainEqual(expect.objectContaining({ type: "shared-message" }));
		for (const [id, msg_type] of ["LEASE", "WANT", "RESULT", "PIECE", "HAVE"].entries()) {
			expect(penaltiesIn(node.receive({ ...envelope, msg_type, msg_id: 2 + id, data: { new: [1] } }))).toEqual([]);
		}
	});

	it("is rate-limited like any other node", () => {
		const node = new CurrentNode();
		node.receive(have);
		const outputs = Array.from({ length: 2 * LEASE_RATE.burst }, (_, id) =>
			node.receive({ ...envelope, msg_type: "LEASE", msg_id: id, data: {} }),
		);
		expect(outputs.flat().filter(({ type }) => type === "dropped")).toHaveLength(LEASE_RATE.burst);
	});

	it("is penalized if it claims the current version", () => {
		const node = new CurrentNode();
		node.receive({ ...have, data: { heads: [], forks: [], version: 2 } });
		expect(penaltiesIn(node.receive({ ...envelope, msg_type: "LEASE", msg_id: 2, data: { new: [1] } }))).not.toEqual(
			[],
		);
	});
});
