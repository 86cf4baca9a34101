// The documentation lists the same protocol violations and penalties as the source.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { HOST_PENALTIES, type KeyFault } from "../../src/common/penalties.ts";

function rows(file: string): string[][] {
	const lines = readFileSync(new URL(`../../docs/${file}`, import.meta.url), "utf8").split("\n");
	return lines.filter((line) => line.startsWith("| `")).map((line) => line.split("|").map((cell) => cell.trim()));
}

test("docs/protocol/base.md has the points of each violation", () => {
	const documented = rows("protocol/base.md").flatMap(([, code = "", points = ""]) => {
		const name = code.replaceAll("`", "");
		return name in HOST_PENALTIES ? [[name, Number(points)]] : [];
	});
	expect(Object.fromEntries(documented)).toEqual(HOST_PENALTIES);
});

test("docs/design/search.md lists every violation for which a key is rejected", () => {
	const documented = rows("design/search.md").flatMap(([, code = ""]) => code.replaceAll("`", ""));
	// The type makes the compiler check that this list is complete.
	const violations: Readonly<Record<KeyFault, true>> = {
		"false-factor": true,
		"false-residue": true,
		"false-proof": true,
		"two-histories": true,
	};
	expect(documented).toEqual(expect.arrayContaining(Object.keys(violations)));
});
