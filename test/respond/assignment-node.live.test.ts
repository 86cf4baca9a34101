// A node's reports to a cluster that is ending.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, test } from "vitest";
import { ASSIGNMENT_VARIABLE } from "../../src/respond/assignment-node.ts";

const MODULE = new URL("../../src/respond/assignment-node.ts", import.meta.url);
/** The blocking read keeps the process from noticing that its channel closes meanwhile. */
const SCRIPT = `
	import { readFileSync, writeSync } from "node:fs";
	import { reportToCluster } from "${MODULE.href}";
	writeSync(1, "waiting");
	readFileSync(0);
	reportToCluster({ type: "respond", event: "loaded" });`;

test("a report on a channel that has just closed does not crash the node", async () => {
	const child = spawn(process.execPath, ["--input-type=module", "--eval", SCRIPT], {
		env: { ...process.env, [ASSIGNMENT_VARIABLE]: "yes" },
		stdio: ["pipe", "pipe", "inherit", "ipc"],
	});
	child.stdout!.once("data", () => child.disconnect());
	child.once("disconnect", () => child.stdin!.end());
	const [code] = await once(child, "exit");
	expect(code).toBe(0);
});
