// A compute process is started only with flags that its Node knows: an unknown one would make it exit at once.
import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { flagsFor } from "../../../src/engine/host/flags.ts";

it("this Node starts with the flags for each number of crashes", () => {
	for (let crashCount = 0; crashCount < 5; crashCount++) {
		const { status, stderr } = spawnSync(process.execPath, [...flagsFor(crashCount), "--eval", "0"], { encoding: "utf8" });
		expect([status, stderr], flagsFor(crashCount).join(" ")).toEqual([0, ""]);
	}
});
