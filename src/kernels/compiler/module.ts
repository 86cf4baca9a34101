// The main file of a small compiler that translates a kernel, the generated SIMD code for squaring or factoring, into
// x86-64 machine code. It runs at build time, in these steps:
//
//     parser.ts                 builds the syntax tree
//     inline.ts                 inlines short functions
//     function.ts               compiles each function that remains
//     entry-points.ts           adds the wrappers through which Node calls the exported ones
//     elf-file.ts, pe-file.ts   wrap the code in a shared library, for Linux and for Windows
//
// This file runs the three steps in the middle, and decides where each function goes in the code.
import { PROCESSOR_CHECK, SYSTEM_FUNCTIONS, SYSTEMS } from "../../engine/native/native-library.ts";
import { Assembler, Label, WORD_BYTES } from "./assembler.ts";
import { type ExportedFunction, PAGE_BYTES } from "./binary-file.ts";
import { emitLinuxEntry, emitWindowsEntry } from "./entry-points.ts";
import { compileFunction, type Symbols } from "./function.ts";
import { inlineShortFunctions } from "./inline.ts";
import { emitProcessorCheck } from "./processor-check.ts";
import { flatten, type FunctionNode, type Module } from "./syntax-tree.ts";
import type { VectorSet } from "./vector-sets.ts";

/** The alignment of functions in bytes. It keeps a change to one function from affecting the speed of others. */
const CODE_ALIGNMENT = 128;
/**
 * The hot functions of short squarings, which are placed next to each other so that they stay in the processor's cache
 * of decoded instructions. Otherwise a squaring takes 10 % longer. The list starts with the functions for 512 words on
 * AVX-512, followed by the additional ones for a few thousand words.
 *
 * The first function exists only for AVX-512. It is page-aligned, because some other offsets cost 3 %.
 */
const ADJACENT_FUNCTIONS = [
	"squarePairsOfFour",
	"squareSpecialRowsOfFour2",
	"squareShortRows",
	"rowPass",
	"locateTwo",
	"subtractTwo",
	"turnShort8",
	"turnShort",
	"columnPass",
	"iterate",
	"squareRowsOfSixteen",
	"squareFirstRow",
	"mixLanes16",
	"unmixLanes16",
	"forwardOuterStage",
	"inverseOuterStage",
	"rowSquare",
	"rowSquareWithin",
	"turnShort21",
] as const;

/**
 * Compiles a module to machine code. Its exported functions can be called from C, with the address of the globals as an
 * additional first argument.
 */
export function compileModule(
	module: Module,
	vectors: VectorSet,
): { bytes: Uint8Array; functions: ExportedFunction[] } {
	const { globals, constants } = module;
	// The kernel's globals must not reach the last indices, which are reserved for the addresses of system functions.
	if (globals.length > Math.min(...Object.values(SYSTEM_FUNCTIONS))) throw new RangeError("too many globals");
	const functions = inlineShortFunctions(module);
	const labels = new Map(functions.map(({ name }) => [name, new Label()]));
	const symbols: Symbols = { functions: labels, globals, constants: new Label() };
	const asm = new Assembler(vectors);
	const offsets: ExportedFunction[] = [];
	const beginFunction = (name: string): Label => {
		asm.align(name === ADJACENT_FUNCTIONS[0] ? PAGE_BYTES : CODE_ALIGNMENT);
		offsets.push({ name, offset: asm.length });
		const label = labels.get(name) ?? new Label();
		asm.bind(label);
		return label;
	};

	for (const node of inLayoutOrder(functions)) {
		beginFunction(node.name);
		compileFunction(asm, node, symbols);
	}
	for (const node of functions.filter(({ exported }) => exported)) {
		const linuxEntry = beginFunction(SYSTEMS.linux.entryPrefix + node.name);
		emitLinuxEntry(asm, node, labels.get(node.name)!);
		beginFunction(SYSTEMS.win32.entryPrefix + node.name);
		emitWindowsEntry(asm, linuxEntry);
	}
	beginFunction(PROCESSOR_CHECK);
	emitProcessorCheck(asm, functions.some(usesIfma));

	asm.align(WORD_BYTES);
	asm.bind(symbols.constants);
	asm.data(new Uint8Array(Float64Array.from(constants).buffer));
	return { bytes: asm.finish(), functions: offsets };
}

/**
 * Moves the ADJACENT_FUNCTIONS to the end. As a check for outdated names, it throws if the first of them exists but
 * another is missing.
 */
function inLayoutOrder(functions: readonly FunctionNode[]): FunctionNode[] {
	const byName = new Map(functions.map((node) => [node.name, node]));
	const missing = ADJACENT_FUNCTIONS.find((name) => !byName.has(name));
	if (missing !== undefined && byName.has(ADJACENT_FUNCTIONS[0])) {
		throw new RangeError(`ADJACENT_FUNCTIONS lists ${missing}, which does not exist`);
	}
	const adjacent = ADJACENT_FUNCTIONS.flatMap((name) => byName.get(name) ?? []);
	return [...functions.filter((node) => !adjacent.includes(node)), ...adjacent];
}

/** Whether the function uses IFMA, the AVX-512 extension that multiplies 52-bit integers. */
function usesIfma({ body }: FunctionNode): boolean {
	return flatten(body).some((statement) => statement.kind === "operation" && statement.operation === "addLowProduct");
}
