// The compiled code divides with a 32-bit or a 64-bit instruction, depending on the operands.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { type Ffi, loadFfi } from "../../../src/engine/native/ffi.ts";
import { openNativeLibrary } from "../../../src/engine/native/native-library.ts";
import { sharedObject } from "../../../src/kernels/compiler/elf-file.ts";
import { compileModule } from "../../../src/kernels/compiler/module.ts";
import { parse } from "../../../src/kernels/compiler/parser.ts";
import { AVX2 } from "../../../src/kernels/compiler/vector-sets.ts";

const SOURCE = `
export function quotient(a: i32, b: i32, c: i32): i32 { return i32((i64(a) * b) / c); }
export function remainder(a: i32, b: i32, c: i32): i32 { return i32((i64(a) * b) % c); }`;

it("divides numbers of either sign on both sides of 2^32", ({ skip }) => {
	const library = openNativeLibrary("native-256");
	skip("reason" in library, "reason" in library ? library.reason : undefined);
	const folder = mkdtempSync(join(tmpdir(), "gimps-node-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	const { bytes, functions } = compileModule(parse({ items: [SOURCE], constants: [] }), AVX2);
	writeFileSync(join(folder, "code.so"), sharedObject(bytes, functions));
	const ffi = loadFfi() as Ffi;
	const code = ffi.open(join(folder, "code.so"));
	const globals = new BigUint64Array(8);
	for (const [a, b, c] of [
		[6, 7, 5],
		[65_535, 65_537, 7],
		[65_536, 65_536, 7],
		[338_998, 16_384, 338_999],
		[-6, 7, 5],
		[6, 7, -5],
	]) {
		const run = (name: string) =>
			code.getFunction(`kernel_${name}`, ["pointer", "i32", "i32", "i32"])(ffi.addressOf(globals.buffer), a, b, c);
		expect([run("quotient"), run("remainder")], `${a} * ${b} / ${c}`).toEqual([Math.trunc((a * b) / c), (a * b) % c]);
	}
});
