/** @module-tag long */
// Inlined functions compute the same as called ones, also if their variables have the same names as
// the caller's, and if they are recursive.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { AVX2 } from "../../../src/kernels/compiler/vector-sets.ts";
import { parse } from "../../../src/kernels/compiler/parser.ts";
import { sharedObject } from "../../../src/kernels/compiler/elf-file.ts";
import { compileModule } from "../../../src/kernels/compiler/module.ts";
import { type Ffi, loadFfi } from "../../../src/engine/native/ffi.ts";
import { openNativeLibrary } from "../../../src/engine/native/native-library.ts";

const library = openNativeLibrary("native-256");

const SOURCE = `
let total: i32 = 0;
function square(n: i32): i32 { return n * n; }
function sumOfSquares(a: i32, b: i32): i32 { return square(a) + square(b); }
function addDown(n: i32, step: i32): void { for (; n > 0; n -= step) total += n; }
function halve(n: i32): void { total += n; if (n > 1) halve(n / 2); }
export function run(n: i32): i32 {
	total = 0;
	const step: i32 = 2;
	for (let i: i32 = 0; i < 3; i++) { addDown(n, step); addDown(i, 1); }
	halve(n);
	return total + sumOfSquares(n, step) * 1000;
}`;

it("inlining preserves the results and the variables of the caller", ({ skip }) => {
	skip("reason" in library, "reason" in library ? library.reason : undefined);
	const { bytes, functions } = compileModule(parse({ items: [SOURCE], constants: [] }), AVX2);
	expect(functions.map(({ name }) => name).filter((name) => !name.includes("_"))).toEqual(["halve", "run"]);

	const folder = mkdtempSync(join(tmpdir(), "gimps-node-"));
	try {
		const file = join(folder, "code.so");
		writeFileSync(file, sharedObject(bytes, functions));
		const ffi = loadFfi() as Ffi;
		const run = ffi.open(file).getFunction("kernel_run", ["pointer", "i32"]);
		// 3 (9 + 7 + 5 + 3 + 1) + (1) + (2 + 1) + (9 + 4 + 2 + 1), and 1000 (81 + 4)
		expect(run(ffi.addressOf(new BigUint64Array(8).buffer), 9)).toBe(85_000 + 75 + 1 + 3 + 16);
	} finally {
		rmSync(folder, { recursive: true });
	}
});
