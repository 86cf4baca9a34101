import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { preprocess } from "../../src/kernels/generator/preprocessor.ts";

const CONSTANTS = { LANES: 4, CPU: { isFast: true, isWide: false } };
const specialised = (source: string): string => preprocess(source, CONSTANTS, ["entry"]).trim();

test.each([
	["const BYTES = 8 * LANES; f(p + BYTES / 2);", "f(p + 16);"],
	["f(p - LANES - 1, p / LANES * 2);", "f(p - 4 - 1, p / 4 * 2);"],
	["if (LANES == 8) g(); else h();", "h();"],
	["if (a) f(); else if (CPU.isWide && b) g();", "if (a) f(); else {}"],
	["if (CPU.isFast && a && b) f();", "if ((a) && b) f();"],
	["f(!CPU.isWide ? a + b : c);", "f((a + b));"],
	['import { g } from "./g.ts"; declare function h(): void; export function f() {}', "function f() {}"],
	["export function entry() {}", "export function entry() {}"],
])("%s", (source, expected) => {
	expect(specialised(source)).toBe(expected);
});

test("refuses a misspelt constant, and one that is known only at run time", () => {
	expect(() => specialised("if (CPU.isFats) f();")).toThrow("no such constant: CPU.isFats");
	expect(() => specialised("const A = g_rows;")).toThrow("not a constant");
});

// The preprocessor drops the imports, so no compiler would notice a wrong one.
test("the handwritten files import each name from the file that has it", () => {
	const folder = new URL("../../src/kernels/assembly/", import.meta.url);
	const read = (file: string): string => readFileSync(new URL(file, folder), "utf8");
	const imports = readdirSync(folder).flatMap((file) => [...read(file).matchAll(/^import \{([^}]+)\} from "(.+)"/gm)]);
	const missing = imports.flatMap(([, names = "", from = ""]) =>
		names.match(/\w+/g)!.filter((name) => !new RegExp(`^export [a-z ]+ ${name}\\b`, "m").test(read(from))),
	);
	expect(imports.length).toBeGreaterThan(20);
	expect(missing).toEqual([]);
});
