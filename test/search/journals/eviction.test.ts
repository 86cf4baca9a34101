// Tests the quotas of the journals, and that nothing is left of a journal that is deleted: the next
// new key gets its number.
import { describe, expect, it } from "vitest";
import { JournalTable } from "../../../src/search/journals/journal-table.ts";
import type { Journal, TrustLevel } from "../../../src/search/shared/events.ts";
import { MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { factor, FACTORABLE, LIE, ll, OPEN, PRIME_RESIDUE, times, WRONG } from "../core/scripted-peers.ts";
import { JournalsUnderTest } from "./journals-under-test.ts";

const MIB = 2 ** 20;
const [A, B, C] = FACTORABLE as [number, number, number];

describe("the table of journals", () => {
	function add(table: JournalTable, key: string, bytes: number, trust: TrustLevel = "untrusted", now = 0): Journal {
		const journal = table.admit(now, key)!;
		table.advance(now, journal, 1, key, bytes);
		table.setTrust(journal, trust);
		return journal;
	}
	const evicted = (table: JournalTable, keys: number, bytes: number): string[] =>
		table.chooseEvictions(keys, bytes, ({ key }) => key === "confirmed").map(({ key }) => key);

	it("frees what exceeds 64 MiB of untrusted keys, and 4 MiB more", () => {
		const table = new JournalTable("own");
		add(table, "trusted", 10 * MIB, "trusted");
		add(table, "confirmed", 52 * MIB, "untrusted", 1);
		add(table, "recent", 4 * MIB, "untrusted", 3);
		add(table, "old", 4 * MIB, "untrusted", 2);

		table.setTrust(add(table, "rejected", 4 * MIB, "trusted", 4), "rejected");
		expect(evicted(table, 1, 0)).toEqual([]);
		expect(evicted(table, 0, 4 * MIB)).toEqual(["rejected", "old"]);
		expect(evicted(table, 0, 99 * MIB)).toEqual(["rejected", "old", "recent", "confirmed"]);

		table.delete(0, table.find("old")!);
		expect(evicted(table, 0, 4 * MIB)).toEqual([]);
		expect(evicted(table, 0, 4 * MIB + 1)).toEqual(["rejected", "recent"]);
	});

	it("has at most 10,000 keys, and frees 625 more places than it needs", () => {
		const { journals } = new JournalsUnderTest();
		const { table } = journals;
		for (let index = 1; index < 10_000; index++) table.admit(0, String(index));
		expect(table.admit(0, "new")).toBeUndefined();
		expect(evicted(table, 0, 0)).toEqual([]);
		expect(evicted(table, 1, 0)).toHaveLength(626);

		table.delete(0, table.find("17")!);
		expect(table.admit(0, "new")?.number).toBe(17);
		expect(journals.admit(0, "leaser")?.key).toBe("leaser");
		expect(table.size).toBe(9_375);
	});

	it("wants a deleted journal again once it has grown, unless its key was rejected", () => {
		const table = new JournalTable("own");
		for (const trust of ["untrusted", "rejected"] as const) table.delete(0, add(table, trust, 1, trust));

		const wants = (key: string) => [
			table.wantsBatch(0, key, 1),
			table.wantsBatch(SECOND, key, 2),
			table.wantsForkProof(key),
		];
		expect(wants("untrusted")).toEqual([false, true, true]);
		expect(wants("rejected")).toEqual([false, false, false]);

		table.addBytes(0, table.admit(0, "untrusted")!, 1);
		expect(wants("untrusted")).toEqual([true, true, true]);
	});

	it.for([
		["one trusted key has 64 MiB", 0, 64 * MIB],
		["all trusted keys have 256 MiB", 255 * MIB, MIB],
	] as const)("lets a journal grow by 256 bytes a second once %s, unless it is the node's own", ([, others, bytes]) => {
		const table = new JournalTable("own");
		table.setTrust(add(table, "rejected", 99 * MIB, "trusted"), "rejected");
		add(table, "others", others, "trusted");

		const ann = add(table, "ann", bytes - 513, "trusted");
		table.addBytes(1_000, ann, 1);
		expect(table.hasRoom(1_000, "ann")).toBe(true);

		table.addBytes(1_000, ann, 512);
		expect(table.hasRoom(2_999, "ann")).toBe(false);
		expect(table.hasRoom(3_000, "ann")).toBe(true);

		table.addBytes(1_000, table.own, 64 * MIB);
		expect(table.hasRoom(1_000, "own")).toBe(true);
	});
});

/** Makes the node delete untrusted journals, as if a batch of this size had arrived. */
function needRoom(node: ScriptedNode, bytes = 99 * MIB): void {
	const flood = node.author(`flood ${node.now}`);
	const peer = node.partner({ forks: [flood.key] });
	node.delayed.add("verify-batches");
	peer.send("RESULT", [flood.sign(), { ...flood.batches[0], time: 0 }]);
	node.feed({
		type: "batches-verified",
		id: node.of("verify-batches").at(-1).id,
		answers: [{ hash: "", bytes }, null],
	});
	node.release();
}

describe("a deleted journal", () => {
	it("loses its results, lease, reservations and disputes, also on the disk", () => {
		const node = new ScriptedNode({ searches: false, secondsPerTest: 100 });
		const eve = node.author("eve");
		node.trusted("ann").publish(ll(B));

		const late = node.partner();
		eve.publish(factor(A), ll(B, WRONG), [C, "A", 0]);
		eve.lease([C]);
		needRoom(node);
		node.clear();

		node.pass(2 * SECOND);
		expect(node.shared).toMatchObject({ journals: 2, records: 7, leases: [], reservations: [] });
		expect(node.core.isSettled(A)).toBe(false);
		expect(late.got("LEASE")).toEqual([]);
		expect(late.got("HAVE").flatMap(({ data }) => data.heads.map(([key]) => key))).not.toContain(eve.key);
		expect(node.database.journals).toHaveLength(2);
		expect(node.database.state.agenda!.disputes).toEqual([]);
	});

	it("postpones no test, and causes no check", () => {
		const node = new ScriptedNode({ from: A, to: A, searches: false, workers: 8 });
		node.author("eve").publish(ll(A), ll(B, PRIME_RESIDUE), ll(C));
		needRoom(node);
		node.search();
		node.jump(MINUTE);
		expect(node.of("test")).toMatchObject([{ exponent: A }]);
	});

	it("passes neither its rejection nor its fork to the next key, and is not fetched again", () => {
		const node = new ScriptedNode({ searches: false });
		node.author("eve").fork();
		needRoom(node);
		node.author("bob").publish(factor(A));
		expect(node.author("bob").trust).toBe("untrusted");
		expect(node.core.isSettled(A)).toBe(true);

		node.author("eve").sign();
		const peer = node.partner({ heads: [node.author("eve").head], forks: [node.author("eve").key] });
		node.pass(SECOND);
		expect(peer.got("WANT")).toEqual([]);
		expect(peer.got("HAVE")[0]!.data.forks).toEqual([]);
	});

	it("is that of a key without a confirmed result before that of another", () => {
		const node = new ScriptedNode({ ...NO_WORK, searches: false });
		node.learn(A);
		node.author("confirmed").publish(ll(A));
		node.author("eve").publish(LIE);
		node.author("bob").publish(...OPEN.slice(9, 20).map((exponent) => ll(exponent)));
		needRoom(node);

		const keys = ["eve", "bob", "confirmed"].map((name) => node.author(name).key);
		expect(node.stores("dropKeys").map(({ change }) => change.dropKeys)).toEqual([keys]);
	});

	it("is not continued by the batches that were requested for it", () => {
		const node = new ScriptedNode({ searches: false });
		const eve = node.author("eve");
		eve.publish(ll(A));

		node.carrier.servesBatches = false;
		eve.publish(ll(B));
		needRoom(node);
		node.clear();
		node.carrier.send("RESULT", eve.batches.slice(1));
		expect(node.of("verify-batches")).toEqual([]);
	});

	it("is not loaded if it was deleted during the start", () => {
		const node = new ScriptedNode({ searches: false, secondsPerTest: 100 });
		node.author("eve").publish(factor(A), [B, "A", 0], [B, "C", node.author("eve").key]);
		node.restart({ loadsLate: true });
		needRoom(node);
		node.load();
		expect(node.shared).toMatchObject({ records: 0, reservations: [] });
	});

	it("takes its offers of proofs with it", () => {
		const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: 100 });
		node.author("eve").publish([A, "R", WRONG, 1], [A, "P", 1, 75_100, node.key]);
		needRoom(node);
		times(2, () => node.jump(MINUTE));
		expect(node.carrier.got("PIECE")).toEqual([]);
	});
});
