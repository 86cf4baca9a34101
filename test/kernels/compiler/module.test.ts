// The compiler for machine code compiles a product of two constants, and refuses source that it
// would translate wrongly.
import { expect, it } from "vitest";
import { AVX2 } from "../../../src/kernels/compiler/vector-sets.ts";
import { compileModule } from "../../../src/kernels/compiler/module.ts";
import { parse } from "../../../src/kernels/compiler/parser.ts";

function compile(source: string): string[] {
	return compileModule(parse({ items: [source], constants: [] }), AVX2).functions.map(({ name }) => name);
}

it("compiles a product of two constants", () => {
	expect(compile("export function area(): i32 { return 3 * 5; }")).toContain("area");
});

it.each(["load<i16>(p)", "load<i64>(p)", "p ** 2", "p[0]", "p + UNKNOWN"])("refuses %s", (expression) => {
	expect(() => compile(`export function read(p: usize): i32 { return ${expression}; }`)).toThrow(SyntaxError);
});

it("refuses two functions of one name, and a call with the wrong number of arguments", () => {
	expect(() => compile("function f(): void {} function f(a: i32): void {}")).toThrow("f is defined twice");
	expect(() => compile("function f(a: i32, b: i32): void { f(a); }")).toThrow("f takes 2 arguments, not 1");
});

it("refuses an exported function with more parameters than the entry points pass on", () => {
	expect(compile("export function three(a: i32, b: i32, c: i32): void {}")).toContain("three");
	expect(() => compile("export function four(a: i32, b: i32, c: i32, d: i32): void {}")).toThrow(RangeError);
});
