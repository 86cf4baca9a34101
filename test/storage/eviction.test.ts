// A journal may be deleted while the node is still loading the records.
import { DatabaseSync } from "node:sqlite";
import { expect, test } from "vitest";
import { batchText } from "../../src/search/batch.ts";
import { migrate } from "../../src/storage/schema.ts";
import { hashText } from "../../src/storage/signatures.ts";
import { Store, toRow } from "../../src/storage/store.ts";
import { ll, OPEN } from "../search/core/scripted-peers.ts";
import { keyOf } from "../simulation/simulated-crypto.ts";

test("loading survives the eviction of the newest journal", () => {
	const database = new DatabaseSync(":memory:");
	migrate(database, "");

	const row = (name: string) => {
		const batch = { key: keyOf(name), seq: 1, prev: "", time: 1, records: [ll(OPEN[0]!)], sig: "s" };
		return toRow({ batch, hash: hashText(batchText(batch)) });
	};

	new Store(database).write([{ durable: false, batches: [row("a"), row("b")] }]);
	const store = new Store(database);
	store.write([{ durable: false, batches: [row("c")], dropKeys: [keyOf("b")] }]);
	expect(() => store.records(0)).not.toThrow();
});
