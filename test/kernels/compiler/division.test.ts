// The compiled code divides with a 32-bit or a 64-bit instruction, depending on the operands.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { attempt } from "../../../src/common/attempt.ts";
import { type Ffi, loadFfi } from "../../../src/engine/native/ffi.ts";
import { openNativeLibrary, SYSTEMS } from "../../../src/engine/native/native-library.ts";
import { sharedObject } from "../../../src/kernels/compiler/elf-file.ts";
import { compileModule } from "../../../src/kernels/compiler/module.ts";
import { parse } from "../../../src/kernels/compiler/parser.ts";
import { dynamicLinkLibrary } from "../../../src/kernels/compiler/pe-file.ts";
import { AVX2 } from "../../../src/kernels/compiler/vector-sets.ts";

const SOURCE = `
export function quotient(a: i32, b: i32, c: i32): i32 { return i32((i64(a) * b) / c); }
export function remainder(a: i32, b: i32, c: i32): i32 { return i32((i64(a) * b) % c); }`;

it("divides numbers of either sign on both sides of 2^32", ({ skip }) => {
	const library = openNativeLibrary("native-256");
	skip("reason" in library, "reason" in library ? library.reason : undefined);

	const folder = mkdtempSync(join(tmpdir(), "gimps-node-"));
	// Windows does not delete a library while it is loaded.
	onTestFinished(() => attempt(() => rmSync(folder, { recursive: true }), undefined));
	const { bytes, functions } = compileModule(parse({ items: [SOURCE], constants: [] }), AVX2);
	const { extension, entryPrefix } = SYSTEMS[process.platform];
	const file = join(folder, `code.${extension}`);
	writeFileSync(file, (extension === "dll" ? dynamicLinkLibrary : sharedObject)(bytes, functions));

	const ffi = loadFfi() as Ffi;
	const code = ffi.open(file);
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
			code.getFunction(entryPrefix + name, ["pointer", "i32", "i32", "i32"])(ffi.addressOf(globals.buffer), a, b, c);
		expect([run("quotient"), run("remainder")], `${a} * ${b} / ${c}`).toEqual([Math.trunc((a * b) / c), (a * b) % c]);
	}
});
