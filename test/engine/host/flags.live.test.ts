// A compute process is started only with flags that its Node knows: an unknown one would make it
// exit at once.
import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { flagsFor, REVECTORIZE_FLAG, revectorizeFlag } from "../../../src/engine/host/flags.ts";

it("this Node starts with the flags for each number of crashes", () => {
	for (let crashCount = 0; crashCount < 5; crashCount++) {
		const { status, stderr } = spawnSync(process.execPath, [...flagsFor(crashCount), "--eval", "0"], {
			encoding: "utf8",
		});
		expect(status, flagsFor(crashCount).join(" ")).toBe(0);
		expect(stderr, flagsFor(crashCount).join(" ")).toBe("");
	}
});

it("the flag for 256-bit vectors has the name that V8 lists", () => {
	const listed = spawnSync(process.execPath, ["--v8-options"], { encoding: "utf8" }).stdout;
	expect(listed.includes(` ${REVECTORIZE_FLAG} `)).toBe(listed.includes("wasm-revectorize"));
	expect(revectorizeFlag("15.2.1", () => "  --wasm-revectorize (enable)\n  --trace-wasm-revectorize")).toBe(
		"--wasm-revectorize",
	);
	expect(revectorizeFlag("15.2.1", () => "  --experimental-wasm-revectorize\n  --trace-wasm-revectorize")).toContain(
		"experimental",
	);
});
