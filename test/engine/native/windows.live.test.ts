// Libraries for Windows: the loader finds their functions by name, and they preserve registers that
// a function may change on Linux.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Code } from "iced-x86";
import { describe, expect, it } from "vitest";
import { Assembler, Label, r8, rax, rbx, rcx, rdi, rdx, rsi, rsp } from "../../../src/kernels/compiler/assembler.ts";
import { AVX2, AVX512 } from "../../../src/kernels/compiler/vector-sets.ts";
import { parse } from "../../../src/kernels/compiler/parser.ts";
import { dynamicLinkLibrary } from "../../../src/kernels/compiler/pe-file.ts";
import { sharedObject } from "../../../src/kernels/compiler/elf-file.ts";
import { compileModule } from "../../../src/kernels/compiler/module.ts";
import { type Ffi, loadFfi } from "../../../src/engine/native/ffi.ts";
import { openNativeLibrary } from "../../../src/engine/native/native-library.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { skipIf } from "../../helpers/skip.ts";

const SETS = [
	{ name: "AVX2", vectors: AVX2, library: openNativeLibrary("native-256") },
	{ name: "AVX-512", vectors: AVX512, library: openNativeLibrary("native-512") },
] as const;
const hasDisassembler = spawnSync("objdump", ["--version"]).status === 0;

const VECTORS = Array.from({ length: 20 }, (_, i) => i);
/** Subtracts its second argument from the first, after it has used all vector registers. */
const SOURCE = parse({
	items: [
		"export let place: i32 = 0;",
		"export function run(a: i32, b: i32): i32 {",
		...VECTORS.map((i) => ({
			kind: "load" as const,
			target: `v${i}`,
			pointer: "place",
			offset: 64 * i,
			broadcast: false,
		})),
		...VECTORS.map((i) => ({
			kind: "store" as const,
			operands: [`v${i}`] as const,
			pointer: "place",
			offset: 64 * (19 - i),
		})),
		"return a - b;",
		"}",
	],
	constants: [],
});
const folder = temporaryFolder();

describe.each(SETS)("an entry for Windows, $name", ({ vectors, library }) => {
	it(
		"takes arguments and preserves registers by Windows' calling convention",
		skipIf("reason" in library, "reason" in library ? library.reason : undefined),
		() => {
			const { bytes, functions } = compileModule(SOURCE, vectors);
			const x = new Assembler(vectors);
			x.data(bytes);
			const entry = new Label();
			entry.offset = functions.find(({ name }) => name === "windows_run")?.offset;
			// The caller takes the globals and a record. It loads ten vectors and two integers from the
			// record into registers, calls the entry, and writes the registers to the second half of the
			// record.
			const caller = { name: "caller", offset: x.length };
			const line = (i: number) => ({ base: rbx, displacement: 64 * i });
			for (const register of [rbx, rdi]) x.push(register);
			x.mov(rbx, rsi);
			x.arithmetic("sub", rsp, { value: 40 });
			for (let i = 0; i < 10; i++) x.loadVector(6 + i, line(i));
			x.mov(rcx, rdi);
			x.mov(rdi, line(10));
			x.mov(rsi, line(11));
			x.mov(rdx, { value: 50 });
			x.mov(r8, { value: 8 });
			x.call(entry);
			for (let i = 0; i < 10; i++) x.storeVector(line(12 + i), 6 + i);
			x.store(line(22), rdi);
			x.store(line(23), rsi);
			x.arithmetic("add", rsp, { value: 40 });
			for (const register of [rdi, rbx]) x.pop(register);
			x.mov(rax, rax);
			x.emit(Code.Retnq);

			const file = join(folder, "caller.so");
			writeFileSync(file, sharedObject(x.finish(), [...functions, caller]));
			const ffi = loadFfi() as Ffi;
			const loaded = ffi.open(file);
			const call = loaded.getFunction("caller", ["pointer", "pointer"]);
			const record = Float64Array.from({ length: 24 * 8 }, (_, i) => i + 1);
			const place = Float64Array.from({ length: 8 * VECTORS.length }, (_, i) => i >> 3);
			const globals = BigUint64Array.of(ffi.addressOf(place.buffer), ...Array.from({ length: 63 }, () => 0n));
			expect(call(ffi.addressOf(globals.buffer), ffi.addressOf(record.buffer))).toBe(42);
			loaded.close();
			// Raw pointers do not keep their arrays from being collected, but these uses do.
			expect(place[0]).toEqual(VECTORS.length - 1);
			expect(globals[0]).toEqual(ffi.addressOf(place.buffer));
			for (let i = 0; i < 12; i++) {
				// Windows preserves only the lowest 128 bits of a vector.
				const preserved = i < 10 ? 2 : 1;
				expect(record.subarray(8 * (12 + i), 8 * (12 + i) + preserved), `line ${i}`).toEqual(
					record.subarray(8 * i, 8 * i + preserved),
				);
			}
		},
	);
});

it(
	"a library for Windows has the functions of the one for Linux, found by their names",
	skipIf(!hasDisassembler, "objdump is not installed"),
	() => {
		const { bytes, functions } = compileModule(SOURCE, AVX2);
		const file = join(folder, "library.dll");
		writeFileSync(file, dynamicLinkLibrary(bytes, functions));

		const lines = spawnSync("objdump", ["-p", file], { encoding: "utf8" }).stdout.split("\n");
		const column = (pattern: RegExp) => lines.flatMap((line) => pattern.exec(line)?.[1] ?? []);
		const addresses = column(/\+base\[ *\d+\] +([0-9a-f]+) Export RVA/).map((address) => Number.parseInt(address, 16));
		const names = column(/^\t\[ *\d+\] ([a-z_]\w*)$/);
		expect(names).toEqual(functions.map(({ name }) => name).toSorted());

		const offsets = new Map(functions.map(({ name, offset }) => [name, offset]));
		expect(addresses.map((address) => address - 4096)).toEqual(names.map((name) => offsets.get(name)));
	},
);
