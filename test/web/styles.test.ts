// Style sheets of the pages. A browser silently drops a colour whose variable is not defined, and
// the element becomes invisible.
import { globSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const WEB = fileURLToPath(new URL("../../src/web/", import.meta.url));

test("every variable that a style uses is defined", () => {
	const text = globSync(`${WEB}**/*.{css,tsx}`)
		.map((file) => readFileSync(file, "utf8"))
		.join("\n");
	const defined = new Set(text.match(/--[\w-]+(?="?:)/g));
	const used = [...text.matchAll(/var\((--[\w-]+)\)/g)].map(([, name]) => name);
	expect(used).not.toEqual([]);
	expect(used.filter((name) => !defined.has(name!))).toEqual([]);
});
