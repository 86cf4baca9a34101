// A database that turns out to be damaged only while it is loaded.
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, expect, it } from "vitest";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const range = (from: number, to: number): string[] => `--from ${from} --to ${to} --nice 0 --exit-when-done`.split(" ");

async function place(): Promise<{ port: number; dataDir: string; own: string; options: string[] }> {
	const [port, dataDir] = [await freePorts(), bed.folder()];
	return { port, dataDir, own: join(dataDir, `node-${port}`), options: ["--port", `${port}`, "--data-dir", dataDir] };
}

/** Leaves a database with several batches, of which the first has a changed character. */
async function withFlippedBit(): ReturnType<typeof place> {
	const found = await place();
	for (const to of [5_020, 5_060]) await bed.run([...found.options, ...range(5_000, to)]).ended;
	using database = new DatabaseSync(join(found.own, "ledger.sqlite"));
	database.exec("UPDATE pages SET text = replace(text, '[5', '[4') WHERE seq = 1");
	return found;
}

it("a node with a flipped bit in an earlier batch replaces its database, and can be stopped", async () => {
	const node = bed.run((await withFlippedBit()).options, { tied: false });
	expect(JSON.stringify(await node.logged("storage problem"))).toContain("damaged");
	await node.logged("prime found");
	expect(await node.end("SIGTERM")).toEqual({ code: 0, signal: null });
	expect(node.stderr).toBe("");
});
