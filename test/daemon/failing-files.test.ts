// Tests that a file which is damaged, or cannot be written, costs no more than its own content.
import { mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, it, onTestFinished } from "vitest";
import { KnownLists } from "../../src/daemon/compute/known-lists.ts";
import { ProofFiles } from "../../src/daemon/compute/proofs/proof-files.ts";
import { batchText } from "../../src/search/batch.ts";
import { openIdentity } from "../../src/storage/identity.ts";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { hashText } from "../../src/storage/signatures.ts";
import { FakeEngine } from "../engine/fake-engine.ts";
import { JournalMaker, residue } from "../storage/journal-maker.ts";

const ignore = (): void => {};
function temporaryFolder(): string {
	const folder = mkdtempSync(join(tmpdir(), "gimps-review-"));
	onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
	return folder;
}

it("damage in the journal of another key does not put the node's own key at risk", async () => {
	const folder = temporaryFolder();
	const open = () => openNodeDatabase({ folder, onReport: ignore, hasThread: false });
	const database = await open();

	const identity = openIdentity({ folder, onReport: ignore });
	const own = { key: identity.publicKey, seq: 1, prev: "", time: 1, records: [residue(5_009)] };
	const hashed = { batch: { ...own, sig: identity.sign(batchText(own)) }, hash: hashText(batchText(own)) };
	await database.write({ batches: [hashed, ...new JournalMaker().batches(2)] });
	await database.close();
	{
		using file = new DatabaseSync(join(folder, "ledger.sqlite"));
		file.exec("UPDATE pages SET text = replace(text, '2001', '2003') WHERE id = 3");
	}

	const salvaged = await open();
	await salvaged.close();
	expect(salvaged.restored.journals).toMatchObject([{ key: identity.publicKey, seq: 1 }, { seq: 1 }]);
	expect(salvaged.restored.lostKey).toBe("");
});

it("a piece that this node could not write is not taken for a wrong file of its partner", async () => {
	const parent = temporaryFolder();
	const [folder, away] = [join(parent, "proofs"), join(parent, "away")];
	const [verdict, failure] = [Promise.withResolvers(), Promise.withResolvers()];
	const options = { folder, maxBytes: 1e9, engine: new FakeEngine() };
	const proofs = new ProofFiles({
		...options,
		feed: (input) => input.type === "proof-checked" && verdict.resolve(input),
		onFailure: failure.resolve,
	});
	const hash = hashText("aaabbb");
	writeFileSync(join(folder, `${hash}.part`), "aaa");

	// ENOENT stands in for ENOSPC.
	renameSync(folder, away);
	proofs.downloads.storePiece(hash, 3, Buffer.from("bbb").toString("base64url"));
	await failure.promise;
	renameSync(away, folder);
	proofs.verifier.check(9_689, hash);
	expect(await verdict.promise).toMatchObject({ verdict: { type: "failed" } });
});

it("a damaged known.sqlite is not left open", async ({ skip }) => {
	skip(process.platform !== "linux", "only Linux lists the open files of a process");
	const dataDir = temporaryFolder();
	writeFileSync(join(dataDir, "known.sqlite"), "x".repeat(5_000));

	const lists = new KnownLists({ config: { "data-dir": dataDir, from: 2, to: null }, onFailure: ignore } as never);
	const before = readdirSync("/proc/self/fd").length;
	for (let poll = 0; poll < 50; poll++) await lists.read();
	expect(readdirSync("/proc/self/fd").length - before).toBeLessThan(5);
});
