// How a running node uses imported lists of factors and tests.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { Input } from "../../../src/search/core/events.ts";
import { KnownLists } from "../../../src/daemon/compute/known-lists.ts";
import type { Fact } from "../../../src/gimps/known/list-parser.ts";
import { KnownStore } from "../../../src/gimps/known/known-store.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";

const FACTORED = [
	{ exponent: 20_021, factor: "24769300487" },
	{ exponent: 20_029, factor: "38295449" },
	{ exponent: 20_051, factor: "160409" },
];
const TESTED: Fact = { exponent: 20_011, kind: "LL", isComposite: true, res64: "13BD055BF739119F" };
const BOUNDS: Fact = { exponent: 20_047, bits: 60, b1: 1_000, b2: 0 };

let dataDir: string;
const opened: KnownLists[] = [];
beforeEach(() => {
	dataDir = temporaryFolder();
});
afterEach(() => {
	for (const lists of opened.splice(0)) lists.stop();
});

async function importList(facts: readonly Fact[]): Promise<void> {
	const store = new KnownStore(dataDir);
	// oxlint-disable-next-line typescript/require-await -- add() expects an async iterable, like the lines of a file
	const stream = async function* () {
		yield* facts;
	};
	await store.add("list", 0, stream());
	store.close();
}

function rethrow(error: Error): void {
	throw error;
}

/**
 * Opens the imported lists for a node. `published` collects the exponents whose factors were passed
 * to the search.
 */
function openLists(
	key: string,
	isSettled = (_exponent: number) => false,
	{ from = 20_000, hasRoom = (): boolean => true, onFailure = rethrow } = {},
): { readonly lists: KnownLists; readonly published: number[] } {
	const published: number[] = [];
	const feed = (input: Input): void => {
		if (input.type === "factors-listed") published.push(...input.factors.map(({ exponent }) => exponent));
	};
	const lists = new KnownLists({
		config: { "data-dir": dataDir, from, to: 20_050 },
		key,
		hasRoom,
		checkpoint: () => () => true,
		unpublishedRecords: () => 0,
		isSettled,
		feed,
		onFailure,
	});
	opened.push(lists);
	return { lists, published };
}

it("returns which exponents of the range to test last, how far others searched for factors, and whether residues agree", async () => {
	await importList([...FACTORED, TESTED, BOUNDS]);
	const { lists } = openLists("A");
	await lists.read();

	const composites = Array.from({ length: 100 }, (_, i) => 20_000 + i).filter((exponent) =>
		lists.isListedComposite(exponent),
	);
	expect(composites).toEqual([20_011, 20_021, 20_029]);
	expect(lists.triedElsewhere(20_047)).toMatchObject({ bits: 60, b1: 1_000, b2: 0 });
	expect(lists.triedElsewhere(20_011)).toBeUndefined();

	const agrees = (kind: "LL" | "PRP", res64: string) => lists.agreesWith(20_011, { kind, res64, shift: 0 });
	expect(agrees("LL", TESTED.res64!)).toBe(true);
	expect(agrees("LL", "0123456789ABCDEF")).toBe(false);
	expect(agrees("PRP", TESTED.res64!)).toBeNull();
});

it("ends without a warning if the node stops while it reads a list", async () => {
	await importList([TESTED]);
	const { lists } = openLists("A");
	const reading = lists.read();
	lists.stop();
	await reading;
});

it("gives each factor to the search once, except for exponents with a result, and later those of new lists", async () => {
	await importList(FACTORED.slice(0, 2));
	const first = openLists("A", (exponent) => exponent === 20_021);
	await first.lists.read();
	void first.lists.watch();
	await expect.poll(() => first.published).toEqual([20_029]);
	await expect.poll(() => new KnownStore(dataDir).lastImportPublishedBy("A")).toBe(1);

	first.lists.stop();
	await importList(FACTORED);

	const second = openLists("A");
	void second.lists.watch();
	await expect.poll(() => second.published).toEqual([20_051]);
});

it("never gives a false factor to the search, even if the file is damaged", async () => {
	await importList(FACTORED);
	const database = new DatabaseSync(join(dataDir, "known.sqlite"));
	database.exec("UPDATE known SET factor = '38295451' WHERE exponent = 20029");
	database.close();

	const { lists, published } = openLists("A");
	void lists.watch();
	await expect.poll(() => published).toEqual([20_021, 20_051]);
});

it("publishes the factors from its own range up first, and the others once the journal has room", async () => {
	await importList(FACTORED);
	const first = openLists("A", undefined, { from: 20_029, hasRoom: () => first.published.length === 0 });
	void first.lists.watch();
	await expect.poll(() => first.published).toEqual([20_029, 20_051]);
	first.lists.stop();

	// The first one gives up its lock when it next wakes.
	await sleep(50);
	const second = openLists("A", (exponent) => first.published.includes(exponent), { from: 20_029 });
	void second.lists.watch();
	await expect.poll(() => second.published).toEqual([20_021]);
});

it("reports a damaged page once, fails no test for it, and uses the lists that replace the file", async () => {
	await importList([BOUNDS]);
	const path = join(dataDir, "known.sqlite");
	// The third page of 4 KiB has the table "known".
	writeFileSync(path, readFileSync(path).fill(0xff, 8_192, 8_200));

	const errors: string[] = [];
	const { lists } = openLists("A", undefined, {
		onFailure: ({ message }) => {
			errors.push(message);
		},
	});
	await lists.read();
	expect(lists.triedElsewhere(20_047)).toBeUndefined();
	expect(lists.triedElsewhere(20_047)).toBeUndefined();
	expect(errors).toEqual([expect.stringContaining("delete known.sqlite")]);

	for (const suffix of ["", "-wal", "-shm"]) rmSync(path + suffix, { force: true });
	await importList([TESTED]);
	await lists.read();
	expect(lists.isListedComposite(20_011)).toBe(true);
});
