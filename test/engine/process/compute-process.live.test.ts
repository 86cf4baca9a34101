// The parent's handle on a compute process, when the system cannot start that process.
import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";

const MODULE = new URL("../../../src/engine/process/compute-process.ts", import.meta.url);

it("reports a lack of file descriptors as a failed start, and not as a crash", ({ skip }) => {
	skip(process.platform === "win32", "needs Unix");
	const script = `
		import { openSync, writeSync } from "node:fs";
		import { ComputeProcess } from "${MODULE.href}";
		try { for (;;) openSync("/dev/null", "r"); } catch {}
		new ComputeProcess({ crashCount: 0 }, { onReport() {}, onEnd: (end) => writeSync(1, JSON.stringify(end)) });`;
	const command = ["-c", 'ulimit -n 64; exec "$0" "$@"', process.execPath, "--input-type=module", "--eval", script];
	expect(JSON.parse(execFileSync("sh", command, { encoding: "utf8" }))).toEqual({
		cause: "not-started",
		reason: expect.stringContaining("EMFILE"),
	});
});
