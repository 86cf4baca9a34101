// The files for macOS and Windows, as read by Python's parsers of these formats.
import { execFileSync, spawnSync } from "node:child_process";
import { beforeEach, expect, test } from "vitest";
import { decodeArgument } from "../../../src/cli/service/encoded-argument.ts";
import { launchdService } from "../../../src/cli/service/launchd.ts";
import type { Program, ServiceManager } from "../../../src/cli/service/manager.ts";
import { scheduledTask } from "../../../src/cli/service/task-scheduler.ts";

const PROGRAM: Program = {
	command: ["my node", '--name=<Jörg> & "Co"', "--dir=C:\\my gimps\\", 'a \\"b'],
	workingFolder: "R&D",
	searchPath: "/bin",
};

beforeEach(({ skip }) => skip(spawnSync("python3", ["--version"]).status !== 0, "there is no python3"));

function readWithPython(manager: ServiceManager, expression: string, program = PROGRAM): unknown {
	const script = `import json, plistlib, subprocess, sys, xml.etree.ElementTree as xml
data = sys.stdin.buffer.read()
print(json.dumps(${expression}))`;
	const input = Buffer.from(manager.definitionOf(program), manager.encoding);
	return JSON.parse(execFileSync("python3", ["-c", script, ...PROGRAM.command], { input }).toString());
}

test("the agent of launchd has the command unchanged", () => {
	expect(readWithPython(launchdService("node"), "plistlib.loads(data)")).toMatchObject({
		Label: "org.gimps-node.node",
		ProgramArguments: PROGRAM.command,
		WorkingDirectory: "R&D",
		RunAtLoad: true,
	});
});

test("the scheduled task quotes its arguments as Python does for Windows", () => {
	const task = scheduledTask("node");
	const quoted = readWithPython(task, "subprocess.list2cmdline(sys.argv[2:])");
	const action = readWithPython(task, "[part.text for part in xml.fromstring(data).find('.//{*}Exec')]");
	expect(action).toEqual(['"my node"', quoted, "R&D"]);
});

test("text that XML cannot hold, or that Windows would replace, stays text", () => {
	const odd = ["--name=a\u001Bb\rc", "--on-prime=echo\t%USERNAME%", "--name=%DATE%", "--name=$(Arg0)", "--name=100%"];
	const program: Program = { ...PROGRAM, command: ["node", ...odd] };
	const ofAgent = readWithPython(launchdService("node"), "plistlib.loads(data)['ProgramArguments']", program);
	expect((ofAgent as string[]).map(decodeArgument)).toEqual(program.command);

	const ofTask = readWithPython(scheduledTask("node"), "xml.fromstring(data).find('.//{*}Arguments').text", program);
	expect(ofTask).not.toMatch(/%\w+%|\$\(/);
	expect((ofTask as string).split(" ").map((word) => decodeArgument(word.slice(1, -1)))).toEqual(odd);
	expect(() => scheduledTask("node").definitionOf({ ...PROGRAM, workingFolder: "C:\\%TEMP%" })).toThrow("rename");
});
