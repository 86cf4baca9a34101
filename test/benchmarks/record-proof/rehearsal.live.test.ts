// Keeps `npm run benchmark -- proof` working, with a small exponent.
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { HAS_PROC } from "../../helpers/process-tree.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

test("a proof of made-up residues is built, sent and refused", { tags: "long" }, async ({ skip }) => {
	skip(!HAS_PROC, "needs /proc");
	const program = [process.execPath, join(import.meta.dirname, "main.ts")] as const;
	const bench = bed.run(["--exponent", "1257787", "--power", "5", "--middles", "3", "--squarings", "100"], { program });
	expect((await bench.ended).code, bench.stderr).toBe(0);
	expect(bench.stdout).toMatch(/^building .*^receiving: .*extrapolated.*^the proof is refused/ms);
});
