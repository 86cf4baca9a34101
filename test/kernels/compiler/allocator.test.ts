/** @module-tag long */
// The register allocator preserves the meaning of code, however few registers there are. The tests
// allocate random straight-line code for AVX2 and for AVX-512. They interpret the instructions, and
// also run them if the processor supports them.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { compileBlock } from "../../../src/kernels/compiler/vector-code.ts";
import { type Location, type ScalarCode, SpillSlots } from "../../../src/kernels/compiler/storage.ts";
import { Assembler, type Memory, type Operand } from "../../../src/kernels/compiler/assembler.ts";
import { AVX2, AVX512, type VectorSet } from "../../../src/kernels/compiler/vector-sets.ts";
import type { Step } from "../../../src/kernels/compiler/block.ts";
import { parse } from "../../../src/kernels/compiler/parser.ts";
import { sharedObject } from "../../../src/kernels/compiler/elf-file.ts";
import { compileModule } from "../../../src/kernels/compiler/module.ts";
import { type Ffi, loadFfi } from "../../../src/engine/native/ffi.ts";
import { openNativeLibrary } from "../../../src/engine/native/native-library.ts";
import { seeded } from "../../engine/reference.ts";
import { MOVES, type RandomCode, randomCode } from "./random-code.ts";
import { SEED } from "../../helpers/seed.ts";

const POINTERS = ["input", "table", "flags", "out"] as const;
const SETS = [
	{ name: "AVX2", vectors: AVX2, lanes: 4, library: openNativeLibrary("native-256") },
	{ name: "AVX-512", vectors: AVX512, lanes: 8, library: openNativeLibrary("native-512") },
] as const;

describe.each(SETS)("random code for $name", ({ vectors, lanes, library }) => {
	const seed = SEED;

	it("computes the right results with 4 to 13 vector registers and 1 to 6 masks", () => {
		const random = seeded(seed);
		for (let round = 0; round < 400; round++) {
			const code = randomCode(random, 10 + Math.floor(random() * 90), lanes);
			const count = 4 + Math.floor(random() * 10);
			const storage = {
				registers: Array.from({ length: count }, (_, i) => i),
				masks: Array.from({ length: 1 + Math.floor(random() * 6) }, (_, i) => i + 1),
				homes: new Map(),
				slots: new SpillSlots(),
			};
			const machine = new Interpreter(code, vectors, count);
			compileBlock(code.statements.map(withPointer), storage, machine, machine);
			expect(unsigned(machine.out), `seed ${seed}, round ${round}`).toEqual(unsigned(code.outputs));
		}
	});

	it("computes the right results on the processor, in a loop, with variables that live across blocks", ({ skip }) => {
		skip("reason" in library, "reason" in library ? library.reason : undefined);
		const random = seeded(seed);
		const folder = mkdtempSync(join(tmpdir(), "gimps-node-"));
		const ffi = loadFfi() as Ffi;

		try {
			for (let round = 0; round < 60; round++) {
				const code = randomCode(random, 20 + Math.floor(random() * 150), lanes);
				const { bytes, functions } = compileModule(
					parse({
						items: [
							...POINTERS.map((name) => `export let ${name}: i32 = 0;`),
							"export function run(): void {",
							...code.statements.slice(0, code.prelude),
							"for (let i: i32 = 0; i < 2; i++) {",
							...code.statements.slice(code.prelude),
							"}",
							"}",
						],
						constants: [],
					}),
					vectors,
				);
				const file = join(folder, `${round}.so`);
				writeFileSync(file, sharedObject(bytes, functions));

				const run = ffi.open(file).getFunction("kernel_run", ["pointer"]);
				const arrays = [code.inputs, code.table, code.flags, new Float64Array(code.outputs.length)] as const;
				const shared = arrays.map((array) => new Uint8Array(array.buffer));
				run(
					ffi.addressOf(
						BigUint64Array.from([
							...shared.map((each) => ffi.addressOf(each.buffer)),
							...Array.from({ length: 12 }, () => 0n),
						]).buffer,
					),
				);
				expect(unsigned(arrays[3]), `seed ${seed}, round ${round}`).toEqual(unsigned(code.outputs));
			}
		} finally {
			rmSync(folder, { recursive: true });
		}
	});
});

function withPointer(statement: RandomCode["statements"][0]): Step {
	return { ...statement, parts: "pointer" in statement ? [{ kind: "variable", name: statement.pointer }] : [] };
}

/** Removes the sign of zeros, which may differ. */
function unsigned(numbers: Float64Array): number[] {
	return Array.from(numbers, (each) => each + 0);
}

/** Executes vector instructions on arrays of numbers. */
class Interpreter extends Assembler implements ScalarCode {
	readonly out: Float64Array;
	readonly #code: RandomCode;
	readonly #registers: readonly number[][];
	readonly #masks = new Map<number, number>();
	readonly #slots = new Map<number, readonly number[]>();
	readonly #locations = new Map<Operand, Location>();

	constructor(code: RandomCode, vectors: VectorSet, registers: number) {
		super(vectors);
		this.#code = code;
		this.#registers = Array.from({ length: registers }, () => Array.from({ length: this.#lanes }, () => Number.NaN));
		this.out = new Float64Array(code.outputs.length);
	}

	get #lanes(): number {
		return this.vectors.bytes / 8;
	}

	memory(location: Location): Memory {
		const memory = { base: 0, displacement: 0 };
		this.#locations.set(memory, location);
		return memory;
	}

	override vector(
		name: string,
		target: number,
		first: number,
		second: Operand,
		{ broadcast = false, mask = 0 } = {},
	): void {
		const [old, a, b] = [this.#read(target), this.#read(first), this.#read(second, broadcast)];
		const chosen = mask === 0 ? 255 : (this.#masks.get(mask) ?? 0);
		const moves = MOVES[this.#lanes] as Readonly<
			Record<string, (a: readonly number[], b: readonly number[]) => readonly number[]>
		>;
		const moved = moves[name]?.(a, b);
		const computed = (lane: number): number => {
			if (moved !== undefined) return moved[lane]!;
			return name === "blend" ? b[lane]! : result(name, old[lane]!, a[lane]!, b[lane]!);
		};

		const kept = name === "blend" ? a : old;
		this.#write(
			target,
			kept.map((value, lane) => (((chosen >> lane) & 1) === 1 ? computed(lane) : value)),
		);
	}

	override moveVector(target: number, from: number): void {
		this.#write(target, this.#read(from));
	}

	override loadVector(target: number, memory: Memory): void {
		this.#write(target, this.#read(memory));
	}

	override broadcast(target: number, memory: Memory): void {
		this.#write(target, this.#read(memory, true));
	}

	override broadcastHalf(): void {
		throw new RangeError("random code loads no pairs");
	}

	override storeVector(memory: Memory, from: number): void {
		const location = this.#locations.get(memory)!;
		if ("slot" in location) this.#slots.set(location.slot, [...this.#read(from)]);
		else this.out.set(this.#read(from), location.offset / 8);
	}

	override loadMask(target: number, memory: Memory): void {
		const location = this.#locations.get(memory)!;
		if ("offset" in location) this.#masks.set(target, this.#code.flags[location.offset] ?? 0);
	}

	override prefetch(): void {
		throw new RangeError("random code has no prefetches");
	}

	set(): void {
		throw new RangeError("random code has no integers");
	}

	#write(register: number, lanes: readonly number[]): void {
		this.#registers[register]!.splice(0, this.#lanes, ...lanes);
	}

	#read(operand: Operand, broadcast = false): readonly number[] {
		if (typeof operand === "number") return this.#registers[operand]!;
		const location = this.#locations.get(operand)!;
		if ("slot" in location) return this.#slots.get(location.slot)!;

		const { inputs, table } = this.#code;
		const first = location.offset / 8;
		return Array.from({ length: this.#lanes }, (_, lane) => (broadcast ? table[first]! : inputs[first + lane]!));
	}
}

function result(name: string, target: number, first: number, second: number): number {
	switch (name) {
		case "add":
			return first + second;
		case "sub":
			return first - second;
		case "mul":
			return first * second;
		case "max":
			return Math.max(first, second);
		default: {
			const sign = name.startsWith("vfnmadd") ? -1 : 1;
			const addendSign = name.startsWith("vfmsub") ? -1 : 1;
			if (name.includes("132")) return sign * target * second + addendSign * first;
			if (name.includes("213")) return sign * target * first + addendSign * second;
			return sign * first * second + addendSign * target;
		}
	}
}
