import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { foldersToBuild } from "./folders-to-build.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));

test.each([
	["test/protocol/rates.test.ts", []],
	["test/kernels/passes.test.ts", ["kernels"]],
	["test/net/lines.live.test.ts", ["cli", "kernels", "python"]],
	["test/http/password.live.test.ts", null],
])("%s waits only for the build of %j", (file, folders) => {
	expect(foldersToBuild(root, [file])).toEqual(folders);
});
