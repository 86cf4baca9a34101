// The main file of a small compiler that translates a kernel, the generated SIMD code for squaring
// or factoring, into x86-64 machine code at build time. Its input is the syntax tree from
// syntax-tree.ts. It inlines short functions (inline.ts), compiles those that remain (function.ts),
// and appends the entry points for the host (system.ts) and the constants. library-files.ts then
// wraps the result in a shared library.
import { ENTRY_PREFIXES, PROCESSOR_CHECK, SYSTEM_FUNCTIONS } from "../native-library.ts";
import { Assembler, Label, type VectorSet } from "./assembler.ts";
import { type FunctionNode, type Module, flatten } from "./syntax-tree.ts";
import { compileFunction, type FunctionOptions, type Target } from "./function.ts";
import { inlineShortFunctions } from "./inline.ts";
import { PAGE_BYTES, type ExportedFunction } from "./library-files.ts";
import { emitEntry, emitProcessorCheck, emitWindowsEntry, WORD_BYTES } from "./system.ts";

/**
 * Functions start at multiples of this, so that a change to one hardly affects the speed of the
 * others.
 */
const CODE_ALIGNMENT = 128;
/**
 * The functions that a squaring of 512 words runs with AVX-512, followed by those that a few
 * thousand words need in addition. Placed next to each other, they stay in the processor's cache of
 * decoded instructions; otherwise a squaring takes a tenth longer. The first one, which only
 * AVX-512 has, starts at a page boundary, because some other offsets cost 3 %.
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
 * bestOptions() pins no more than this share of the vector registers. The others are needed for
 * intermediate results.
 */
const MAX_PINNED_SHARE = 11 / 16;

/**
 * The module's exported functions can be called from C, with the address of the globals as an
 * additional first argument.
 */
export function compileModule(
	module: Module,
	vectors: VectorSet,
): { bytes: Uint8Array; functions: ExportedFunction[] } {
	const { globals, constants } = module;
	// The last globals are the addresses of system functions.
	if (globals.length > Math.min(...Object.values(SYSTEM_FUNCTIONS))) throw new RangeError("too many globals");
	const functions = inlineShortFunctions(module);
	const newTarget = (): Target => {
		const labels = new Map(functions.map(({ name }) => [name, new Label()]));
		return { asm: new Assembler(vectors), functions: labels, globals, constants: new Label() };
	};
	const target = newTarget();
	const { asm } = target;
	const missing = ADJACENT_FUNCTIONS.find((name) => !target.functions.has(name));
	if (missing !== undefined && target.functions.has(ADJACENT_FUNCTIONS[0]))
		throw new RangeError(`ADJACENT_FUNCTIONS lists ${missing}, which does not exist`);
	const symbols: ExportedFunction[] = [];
	const beginFunction = (name: string): Label => {
		asm.align(name === ADJACENT_FUNCTIONS[0] ? PAGE_BYTES : CODE_ALIGNMENT);
		symbols.push({ name, offset: asm.length });
		const label = target.functions.get(name) ?? new Label();
		asm.bind(label);
		return label;
	};
	// Functions that are not in the list have the rank -1, so they come first.
	const rank = ({ name }: FunctionNode) => ADJACENT_FUNCTIONS.findIndex((adjacent) => adjacent === name);
	for (const node of functions.toSorted((a, b) => rank(a) - rank(b))) {
		beginFunction(node.name);
		compileFunction(node, target, bestOptions(node, vectors, newTarget));
	}
	for (const node of functions.filter(({ exported }) => exported)) {
		const linuxEntry = beginFunction(`${ENTRY_PREFIXES.linux}${node.name}`);
		emitEntry(asm, node, target.functions.get(node.name) as Label);
		beginFunction(`${ENTRY_PREFIXES.win32}${node.name}`);
		emitWindowsEntry(asm, linuxEntry);
	}
	beginFunction(PROCESSOR_CHECK);
	const statements = flatten(functions.flatMap(({ body }) => body));
	const usesIfma = statements.some((each) => each.kind === "operation" && each.operation === "addLowProduct");
	emitProcessorCheck(asm, usesIfma);
	asm.align(WORD_BYTES);
	asm.bind(target.constants);
	asm.data(new Uint8Array(Float64Array.from(constants).buffer));
	return { bytes: asm.finish(), functions: symbols };
}

/**
 * A pinned vector keeps its register throughout the function. This compiles the function with 0, 2,
 * 4 ... of them, and returns the cheapest choice.
 */
function bestOptions(node: FunctionNode, vectors: VectorSet, newTarget: () => Target): FunctionOptions {
	let best = { pinned: 0, frameBytes: 0, cost: Number.POSITIVE_INFINITY };
	for (let pinned = 0; pinned <= MAX_PINNED_SHARE * vectors.registers; pinned += 2) {
		const trial = compileFunction(node, newTarget(), { pinned, frameBytes: 0 });
		if (trial.cost < best.cost) best = { pinned, ...trial };
		if (pinned >= trial.sharedVectors) break;
	}
	return best;
}
