// The base protocol with a few dozen lines for sockets is a complete node.
import { afterAll, expect, test } from "vitest";
import { TestBed } from "../../helpers/test-bed.ts";
import { failures, localPath, runJudge } from "./run-judge.ts";

const bed = new TestBed();
afterAll(() => bed.close());

test("the smallest node passes all levels", async () => {
	const node = [process.execPath, localPath("../../protocol/base/smallest-node.ts"), "{port}", "{peers}"];
	const report = await runJudge(bed, node, ["--level", "7"]);
	expect({ ...failures(report), ...failures(report, "not reached") }).toEqual({});
});
