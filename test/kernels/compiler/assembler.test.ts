// What the assembler adds to the library that encodes its instructions: labels, and the choice of
// an instruction for each vector set.
import { Decoder, DecoderOptions } from "iced-x86";
import { expect, it } from "vitest";
import { Assembler, type Condition, Label, r9 } from "../../../src/kernels/compiler/assembler.ts";
import { AVX2, AVX512 } from "../../../src/kernels/compiler/vector-sets.ts";

it("resolves forward and backward references to labels", () => {
	const x = new Assembler(AVX512);
	const [start, end] = [new Label(), new Label()];
	x.bind(start);

	const conditions: readonly Condition[] = ["<", ">=", "<=", ">", "==", "!="];
	for (const condition of conditions) x.jumpIf(condition, end);
	x.jump(start);
	x.call(end);

	const jumps = conditions.length + 2;
	x.mov(r9, { label: end, displacement: 16 });
	x.vector("add", 20, 3, { label: end, displacement: 8 }, { broadcast: true });
	// In this instruction, an immediate that selects the lanes follows the displacement.
	x.vector("swapHalves", 20, 3, { label: end, displacement: 24 });
	const reads = 3;
	x.align(64);

	const data = x.length;
	x.bind(end);

	const decoder = new Decoder(64, x.finish(), DecoderOptions.None);
	const instructions = Array.from({ length: jumps + reads }, () => decoder.decode());
	const targets = instructions.slice(0, jumps).map(({ nearBranchTarget }) => Number(nearBranchTarget));
	expect(targets).toEqual([...conditions.map(() => data), 0, data]);
	expect(instructions.slice(jumps).map(({ ipRelMemoryAddress }) => Number(ipRelMemoryAddress) - data)).toEqual([
		16, 8, 24,
	]);
});

it("rejects instructions that the vector instruction set does not have", () => {
	const x = new Assembler(AVX2);
	const memory = { base: r9, displacement: 8 };
	expect(() => x.vector("permute", 1, 2, 3)).toThrow("VEX_Vpermpd");
	expect(() => x.vector("add", 1, 2, memory, { broadcast: true })).toThrow("AVX2");
	expect(() => x.vector("add", 1, 2, 3, { mask: 1 })).toThrow("AVX2");
	expect(() => new Assembler(AVX512).vector("innerHalves", 1, 2, 3)).toThrow(RangeError);
});
