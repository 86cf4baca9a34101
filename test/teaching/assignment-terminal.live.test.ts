// The assignment on a real terminal: hints on request, and the summary at the end.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished } from "vitest";
import { solutionOf } from "../../src/teaching/exercise/functions.ts";
import { freePorts } from "../helpers/ports.ts";
import { noTmux, terminalsOn } from "../helpers/terminals.ts";
import { test } from "../helpers/test-with-bed.ts";

const PROGRAM = fileURLToPath(new URL("../../bin/gimps-node.js", import.meta.url));

test("h shows one hint at a time, and the summary includes the primes from before a save", async ({ bed, skip }) => {
	skip(noTmux !== undefined, noTmux);
	const folder = bed.folder();
	const tmux = (...args: string[]) => execFileSync("tmux", ["-S", join(folder, "tmux.sock"), ...args]);
	const options = `--respond respond.js --nodes 2 --base-port ${await freePorts(2)} --http 0 --generate-every 2`;
	const terminal = await terminalsOn(
		["env"],
		folder,
		process.env,
	)(`"${process.execPath}" "${PROGRAM}" cluster ${options}`);
	onTestFinished(() => {
		tmux("kill-server");
	});

	expect(await terminal.shows(/For a hint, press h/)).not.toMatch(/FAIL|Hint 1|It should|tests? per second/);
	tmux("send-keys", "h");
	expect(await terminal.shows(/Hint 1 +It should mark [^]*There are more hints: press h/)).not.toContain("Hint 2");
	tmux("send-keys", "h", "h");
	expect(await terminal.shows(/Hint 2 +You need[^]*Hint 3 +For comparison/)).not.toContain("press h");

	// The nodes are stopped soon after the save, before they have found five primes again.
	await terminal.shows(/largest prime 2\^(19|31|61|89|\d{3,}) - 1/);
	writeFileSync(join(folder, "respond.js"), solutionOf("js"));
	expect(await terminal.shows(/Done: 8 of 8/)).not.toMatch(/Hint 1| met$/m);
	await terminal.shows(/Hard mode: write/);
	const [, primes] = /respond\.js: 8 of 8 rules pass; (\d+) primes in /.exec(await terminal.interrupt())!;
	expect(Number(primes)).toBeGreaterThanOrEqual(5);
});
