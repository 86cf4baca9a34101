/** @module-tag quick */
// The build must not depend on where it ran, or on whether vitest started it.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "../helpers/daemon-process.ts";

test("no built file contains the path of the clone", () => {
	const files = globSync("dist/**/*.{js,map,html,css,ts,txt,wasm}", { cwd: ROOT });
	expect(files.length).toBeGreaterThan(50);
	expect(files.filter((file) => readFileSync(join(ROOT, file)).includes(`${ROOT}src`))).toEqual([]);
});
