// The build script for the kernels, the SIMD code that squares and factors. It writes NAME.wasm into dist/kernels for each WebAssembly kernel (with
// --source also its AssemblyScript), and for each kernel in machine code NAME.so for Linux and NAME.dll for Windows, whatever system it runs on.
import { readdir, readFile, rm } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { createMemoryStream, main } from "assemblyscript/asc";
import { CONSTANTS_ADDRESS, isWide } from "../kernel.ts";
import type { Description } from "../description.ts";
import { AVX2, AVX512 } from "../../native/compiler/assembler.ts";
import { parse } from "../../native/compiler/syntax-tree.ts";
import { dynamicLinkLibrary, sharedObject } from "../../native/compiler/library-files.ts";
import { compileModule } from "../../native/compiler/module.ts";
import { writeAtomically } from "../../../platform/atomic-file.ts";
import { FACTOR_VARIANTS, isNative, KERNELS_FOLDER, LANE_VARIANTS, type Variant, VARIANTS } from "../variants.ts";
import { printAssemblyScript } from "./assembly-script.ts";
import { describeFactorPowers } from "./factor-powers.ts";
import { describeKernel } from "./kernel-source.ts";

/** 4 GiB. A transform uses only as much of it as it needs. */
const MAX_PAGES = 65_536;
/** Pages of 64 KiB for trial factoring: the tables of primes, the sieve, and the list of candidates. */
const FACTOR_PAGES = 48;
/** Options of the AssemblyScript compiler, for the factoring kernels that contain the sieve, and for assembly/double-powers.ts. */
const FACTOR_OPTIONS = `-O2 --runtime stub --noAssert --disableWarning 201 --initialMemory ${FACTOR_PAGES} --enable simd --enable relaxed-simd`;
const DOUBLE_POWERS_OPTIONS = "-O2 --runtime stub --noAssert --importMemory --initialMemory 1 --enable simd --enable relaxed-simd";
/** The suffix of libraries that have been replaced while a process on Windows was using them. */
const OLD_SUFFIX = ".old";

for (const variant of [...VARIANTS, ...LANE_VARIANTS]) await build(variant, describeKernel(variant), transformOptions(variant));
const sieve = await readAssembly("factor-sieve");
for (const variant of FACTOR_VARIANTS) await build(variant, describeFactorPowers(variant), FACTOR_OPTIONS, `${sieve}\n`);
await compile("double-powers", expandHalves(await readAssembly("double-powers")), DOUBLE_POWERS_OPTIONS);
// Replaced libraries that are still in use cannot be removed. The next build tries again.
const old = (await readdir(KERNELS_FOLDER)).filter((name) => name.endsWith(OLD_SUFFIX));
await Promise.allSettled(old.map((name) => rm(new URL(name, KERNELS_FOLDER))));

/** Reads a handwritten AssemblyScript file. Its decorators are written as comments, because TypeScript's tools reject them on functions. */
async function readAssembly(name: string): Promise<string> {
	return (await readFile(new URL(`../assembly/${name}.ts`, import.meta.url), "utf8")).replaceAll("/* @inline */", "@inline");
}

/** Duplicates each line of code that contains $, once for each half of a 256-bit vector: `x$` becomes `x_0` and `x_1`. */
function expandHalves(source: string): string {
	const codeLineWithDollar = /^(?!\s*\/\/).*\$.*$/gm;
	return source.replace(codeLineWithDollar, (line) => {
		const halves = [0, 1].map((half) => line.replaceAll("$", `_${half}`));
		// V8 joins two 128-bit operations into one of 256 bits only if the upper half is stored first.
		return (line.trim().startsWith("v128.store") ? halves.toReversed() : halves).join("\n");
	});
}

/** Optimisation level 1, because higher levels reorder the code so that registers spill. */
function transformOptions({ fusedMultiplyAdd }: Variant): string {
	return `-O1 --runtime stub --noAssert --debug --disableWarning 201
		--memoryBase ${CONSTANTS_ADDRESS} --importMemory --sharedMemory --initialMemory 1 --maximumMemory ${MAX_PAGES} --enable simd --enable threads
		${fusedMultiplyAdd ? "--enable relaxed-simd" : ""}`;
}

/** `prefix` is handwritten AssemblyScript that precedes the generated code of a WebAssembly kernel. */
async function build(variant: Variant, description: Description, options: string, prefix = ""): Promise<void> {
	const { name } = variant;
	if (isNative(name)) {
		const { bytes, functions } = compileModule(parse(description), isWide(variant.lanes) ? AVX512 : AVX2);
		await write(`${name}.so`, sharedObject(bytes, functions));
		return write(`${name}.dll`, dynamicLinkLibrary(bytes, functions));
	}
	await compile(name, prefix + printAssemblyScript(description, variant), options);
}

async function compile(name: string, source: string, options: string): Promise<void> {
	if (process.argv.includes("--source")) await write(`${name}.ts`, source);
	const messages: string[] = [];
	const outputs = new Map<string, string | Uint8Array>();
	const { error } = await main(`${name}.ts --outFile ${name}.wasm ${options}`.trim().split(/\s+/), {
		readFile: (file) => (file === `${name}.ts` ? source : null),
		writeFile: (file, contents) => void outputs.set(file, contents),
		listFiles: () => [],
		stderr: createMemoryStream((chunk) => messages.push(String(chunk))),
	});
	if (error !== null) throw new Error(`${name}: ${error.message}\n${messages.join("")}`);
	await write(`${name}.wasm`, outputs.get(`${name}.wasm`) ?? "");
}

/** On Windows, a library that a process is using cannot be replaced, but it can be renamed. */
function write(name: string, contents: string | Uint8Array): Promise<void> {
	const path = fileURLToPath(new URL(name, KERNELS_FOLDER));
	return writeAtomically(path, [contents], process.platform === "win32" ? `${path}.${Date.now()}${OLD_SUFFIX}` : undefined);
}
