// What a link has carried or lost in the past does not keep it from delivering journals and forks.
import { expect, test } from "vitest";
import { WANT_TIMEOUT_MS } from "../../../src/search/limits.ts";
import { batchOf, JournalsUnderTest, messagesIn } from "./journals-under-test.ts";

const keysOf = (name: string, count: number): string[] =>
	Array.from({ length: count }, (_, index) => `${name} ${index}`);

test("the proof of a fork is requested even if the link has reported many others before", () => {
	const node = new JournalsUnderTest();
	const partner = node.connect(1);
	node.announce(partner, [], 1, keysOf("earlier", 100));
	node.advance(180_000, 10_000);
	node.announce(partner, [], 1, ["forked"]);
	expect(messagesIn(node.outputs, "WANT").at(-1)?.data).toEqual([["forked", 0, 1]]);
});

test("a single partner delivers thousands of journals that it has announced only once", () => {
	const node = new JournalsUnderTest();
	node.deliverOnRequest();
	node.announce(node.connect(1), keysOf("key", 3_000));
	node.advance(5_000);
	expect(node.journals.table.all()).toHaveLength(3_000);
});

test("announcements that the partner could not deliver do not crowd out later ones", () => {
	const node = new JournalsUnderTest();
	const [partner] = [1, 2, 3, 4, 5].map((link) => node.connect(link));
	node.announce(partner!, keysOf("deleted there", 2_048));

	node.advance(130 * WANT_TIMEOUT_MS, WANT_TIMEOUT_MS);
	node.deliverOnRequest();
	node.announce(partner!, ["new"]);
	node.advance(1_000);
	expect(node.journals.table.find("new")?.seq).toBe(1);
});

test("announcements of a partner that has left do not hold up those of another", () => {
	const node = new JournalsUnderTest();
	const [leaver, honest] = [node.connect(1), node.connect(2)];
	node.announce(leaver, keysOf("gone", 2_000));

	node.run(() => node.journals.onUnlinked(node.now, leaver.link));
	node.deliverOnRequest();
	node.announce(honest, ["new"]);
	node.advance(10_000);
	expect(node.journals.table.find("new")?.seq).toBe(1);
});

test("batches that arrive just before their link closes are kept", () => {
	const node = new JournalsUnderTest();
	const partner = node.connect(1);
	node.announce(partner, ["key"], 2);
	node.advance(1_000);
	node.run(() => {
		node.journals.fetcher.onResult(node.now, partner, [batchOf("key", 1)]);
		node.journals.onUnlinked(node.now, partner.link);
	});
	expect(node.journals.table.find("key")?.seq).toBe(1);
});
