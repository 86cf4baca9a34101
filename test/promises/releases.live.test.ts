// The command lines in the manuals of earlier releases still work. All are parsed; those that need
// no other host also run. end-to-end/install/package.live.test.ts compiles and runs the library samples.
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import yargs from "yargs";
import { loadCommands } from "../../src/cli/commands.ts";
import { readConfig } from "../../src/options/reading.ts";
import { ROOT } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";

const bed = new TestBed();
const folder = bed.folder();
writeFileSync(join(folder, "password.txt"), "open sesame\n");
const released = globSync(`${ROOT}test/promises/releases/*/commands.txt`)
	.flatMap((file) => readFileSync(file, "utf8").trimEnd().split(/\r?\n/))
	.map((line) => line.replace("gimps-node ", ""));

function wordsOf(line: string): string[] {
	const words = line.match(/"[^"]*"|\S+/g)!.map((word) => word.replaceAll('"', ""));
	return words.map((word) => (/^(club|password)\.(key|txt)$/.test(word) ? join(folder, word) : word));
}

/** Starts a released command line in the test's folder, on the given ports in place of 5001 to 5003. */
function start(line: string, firstPort = 0, ...more: string[]) {
	expect(released).toContain(line);
	const words = wordsOf(line.replaceAll(/\b500([123])\b/g, (_, n) => String(firstPort + Number(n) - 1)));
	return bed.run([...words, ...more], { cwd: folder, env: { GIMPS_NODE_NICE: "0" } });
}

async function outputOf(line: string, ...more: string[]): Promise<string> {
	const command = start(line, 0, ...more);
	expect((await command.ended).code, command.stderr).toBe(0);
	return command.stdout + command.stderr;
}

beforeAll(() => outputOf("key club.key"));
afterAll(() => bed.close());

it.each(released)("gimps-node %s is understood", async (line) => {
	const words = wordsOf(line);
	const [command] = await loadCommands(words[0]!.startsWith("-") ? "run" : words[0]);
	// The middleware runs after yargs has checked the arguments, and keeps the command from starting.
	const parse = () =>
		command!
			.addTo(yargs(words))
			.strict()
			.parserConfiguration({ "camel-case-expansion": false })
			.fail(false)
			.middleware((argv) => {
				readConfig(command!.options, argv, {});
				throw new Error("understood");
			})
			.parseAsync();
	await expect(Promise.try(parse)).rejects.toThrow(/^understood$/);
});

describe("for real", () => {
	it("three nodes find and spread a prime, and obey their owner", async () => {
		const first = await freePorts(3);
		const lines = ["--port 5002 --workers 0", "--port 5003 --workers 0", "--port 5001 --peers 5002,5003"];
		const nodes = lines.map((line) => start(line, first));
		await Promise.all(nodes.slice(0, 2).map((node) => node.logged("largest prime", { originator: first })));
		expect(await outputOf("status")).toContain(String(first + 2));
		expect(await outputOf("pause")).toContain("paused");

		await outputOf("resume");
		await outputOf("leave");
		expect(await Promise.all(nodes.map(async ({ ended }) => (await ended).code))).toEqual([0, 0, 0]);
	});

	it("an invitation is written", async () => {
		await outputOf("invite club.txt --from 160000000 --to 161000000");
		expect(readFileSync(join(folder, "club.txt"), "utf8")).toContain("gimps-node join");
	});

	it("an assignment is done", async () => {
		writeFileSync(join(folder, "worktodo.txt"), "Test=9689,70,1\n");
		await outputOf("work", "--exit-when-done");
		const [file] = globSync(join(folder, "results*.txt"));
		expect(JSON.parse(readFileSync(file!, "utf8"))).toMatchObject({ exponent: 9_689, status: "P" });
	});
});

it.each(["gimps-node.service", "gimps-work.service", "gimps-dht.service"])(
	"docs/services/%s, which 1.0.0 told users to install, has only options that exist",
	async (file) => {
		const [, line] = /^ExecStart=.*gimps-node\.js (.*)$/m.exec(readFileSync(`${ROOT}docs/services/${file}`, "utf8"))!;
		const [command] = await loadCommands(line!.startsWith("-") ? "run" : line!.split(" ")[0]);
		expect(Object.keys(command!.options)).toEqual(expect.arrayContaining(line!.match(/(?<=--)[a-z-]+/g) ?? []));
	},
);
