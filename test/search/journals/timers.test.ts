// Tests what the journals do when they are woken only at the times that they ask for.
import { expect, it } from "vitest";
import { WANT_RATE } from "../../../src/protocol/limits.ts";
import { batchOf, hashOf, JournalsUnderTest, messagesIn } from "./journals-under-test.ts";

const checksumsWithin = (node: JournalsUnderTest, ms: number): number =>
	messagesIn(node.sleep(ms), "HAVE").filter(({ data }) => data.sum !== undefined).length;

function write(node: JournalsUnderTest): void {
	node.journals.writer.add(node.now, [3, "X"]);
	node.journals.writer.write(node.now);
}

it("an idle node sends its checksum every 30 s, and stores nothing", () => {
	const node = new JournalsUnderTest();
	node.connect(1);
	expect(checksumsWithin(node, 60_000)).toBe(3);
	expect(node.outputsOfType("store")).toEqual([]);
});

it("at the end of a search a new checksum is sent at once, and the next one 200 ms later", () => {
	const node = new JournalsUnderTest();
	node.connect(1);
	node.sleep(1_000);
	const counts = [0, 199, 1].map((ms) => {
		write(node);
		node.journals.announcer.onRangeSettled(node.now);
		return checksumsWithin(node, ms);
	});
	expect(counts).toEqual([1, 0, 1]);
});

it("further batches do not put off an announcement, and it goes only to peers that have sent a HAVE", () => {
	const node = new JournalsUnderTest();
	node.journals.partners.add({ link: 1, peer: 1 });

	node.connect(2);
	write(node);
	node.sleep(400);
	write(node);
	expect(messagesIn(node.sleep(100), "HAVE")).toMatchObject([
		{ to: [{ link: 2 }], data: { heads: [["own", 2, "page-2"]], forks: [] } },
	]);
	expect(messagesIn(node.sleep(10_000), "HAVE")).toEqual([]);
});

it("a node that catches up over a fast link uses four fifths of its partner's rate limit for WANT", () => {
	const node = new JournalsUnderTest();
	node.deliverOnRequest();
	node.announce(node.connect(1), ["old"], 968);

	const counts = [50, 1_000].map((ms) => messagesIn(node.sleep(ms), "WANT").length);
	expect(counts).toEqual([0.8 * WANT_RATE.burst, 0.8 * WANT_RATE.perSecond]);

	node.sleep(1_000);
	expect(node.journals.table.find("old")?.seq).toBe(968);
});

it("a large trusted journal is continued when its quota allows, without a further announcement", () => {
	const node = new JournalsUnderTest({ journals: [{ key: "ann", seq: 1, hash: hashOf("ann", 1), bytes: 2 ** 26 }] });
	node.now = Date.UTC(2026, 0);

	const journal = node.journals.table.find("ann")!;
	node.journals.setTrust(journal, "trusted");
	node.deliverOnRequest();
	node.batchBytes = 256;
	node.announce(node.connect(1), ["ann"], 10);
	node.sleep(8_000);
	expect(journal.seq).toBe(9);

	node.sleep(500);
	expect(journal.seq).toBe(10);
});

it("a request that exceeds the rate limit is answered as soon as that allows", () => {
	const node = new JournalsUnderTest();
	const [partner, { server }] = [node.connect(1), node.journals];

	write(node);
	node.read = { batches: [batchOf("own", 1)], bytes: 66e6 };
	node.run(() => server.onWant(0, partner, [["own", 1, 1]]));
	node.run(() => server.onWant(0, partner, [["own", 1, 1]]));
	node.run(() => server.onDrained(0, partner.link));
	expect([999, 1].map((ms) => messagesIn(node.sleep(ms), "RESULT").length)).toEqual([0, 1]);
});
