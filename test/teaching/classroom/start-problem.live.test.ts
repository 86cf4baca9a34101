import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { waitForExit } from "../../../src/cluster/node-process.ts";
import { startProgram } from "../../../src/teaching/classroom/program-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterAll(() => bed.close());

function script(name: string, text: string, mode = 0o755): string {
	const path = join(bed.folder(), name);
	writeFileSync(path, text, { mode });
	return path;
}

it.each([
	["a script without permission", script("a.py", "#!/bin/sh\n", 0o644), /not executable: run "chmod \+x /],
	["a folder", bed.folder(), /is a folder/],
	["a missing ./", "package.json", / "\.\/package\.json"/],
	["a missing file", "./none", /there is no file/],
	["a path through a file", "package.json/node", /there is no file/],
	["a missing command", "no-such-program", /not found: check its spelling/],
	["an empty command", "", /not found/],
	["a command in quotes", "python3 node.py", /quotes/],
	["a wrong #! line", script("a.py", "#!/no/python\n"), /names \/no\/python, .*env python3/],
	["a wrong name after env", script("a", "#!/usr/bin/env pyhton\n"), /names pyhton,/],
	["line endings of Windows", script("a", "#!/usr/bin/env sh\r\n"), /CRLF/],
	["Python without a #! line", script("a.py", "print(1)\n"), / "python3 /],
	["a correct script", script("a", "#! /usr/bin/env sh\nexit 7\n"), /^ended with exit code 7$/],
	["a script with options", script("a", "#!/bin/sh -e\nexit 7\n"), /^ended with exit code 7$/],
])("the user learns what became of %s", async (_, program, expected) => {
	const child = startProgram([program], { port: 1, peers: [], folder: "." });
	child.stdout.resume();
	expect((await waitForExit(child)).description).toMatch(expected);
});
