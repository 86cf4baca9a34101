import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { builtFoldersUsedBy } from "../helpers/import-graph.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));

test.each([
	["test/protocol/rates.test.ts", []],
	["test/kernels/passes.test.ts", ["kernels"]],
])("%s waits only for the build of %j", (file, folders) => {
	expect(builtFoldersUsedBy(root, [file])).toEqual(folders);
});
