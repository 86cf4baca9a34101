// Provokes messages that suggest a fix, does what they say, and checks that the problem is gone.
import { execSync } from "node:child_process";
import { afterEach, expect, test } from "vitest";
import { CLI } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

/** `$1` stands for what `advice` has captured, and PORT1 to PORT4 for free ports. */
interface Case {
	/** Shell commands before the mistake, and after the advice. */
	readonly before?: string;
	readonly fix?: string;
	/** A gimps-node command that runs first. A node keeps running. */
	readonly first?: string;
	readonly wrong: string;
	readonly advice: RegExp;
	/** Default: the same command again. */
	readonly right?: string;
}

const NODE = "--workers 0 --port PORT1";
const CLUSTER = "cluster --nodes 1 --workers 0 --base-port PORT4";
const CASES: readonly Case[] = [
	{
		first: `${NODE} --id 7`,
		wrong: `${NODE} --id 7`,
		advice: /a different --port and --id/,
		right: "--workers 0 --port PORT2 --id 8",
	},
	{
		first: `${NODE} --http PORT2`,
		wrong: `${CLUSTER} --http PORT1`,
		advice: /with (--http \d+)/,
		right: `${CLUSTER} $1`,
	},
	{ wrong: `${NODE} --stale-after 3`, advice: /raise it above (\d+)/, right: `${NODE} --stale-after $1.1` },
	{
		wrong: `${NODE} --peers PORT2, PORT3`,
		advice: /write a list without spaces/,
		right: `${NODE} --peers PORT2,PORT3`,
	},
	{ wrong: `${NODE} --hours mon-sun 0-24`, advice: /values with spaces in quotes/, right: `${NODE} --hours mon-sun` },
	{ wrong: `${NODE} --hours night`, advice: /as in 22-6, (\S+)/, right: `${NODE} --hours $1` },
	{ before: "mkdir -m 500 'a&b'", wrong: `${NODE} --data-dir a&b`, advice: /run "(chmod .*)"/, fix: "$1" },
	{ before: "ln -s gone gimps-data", wrong: NODE, advice: /(\S+) is a link .* delete the link/, fix: "rm $1" },
	{
		before: "mkdir -p gimps-data/node-PORT1 && echo > gimps-data/node-PORT1/identity.pem",
		wrong: NODE,
		advice: /the key (\S+): .* move it elsewhere/,
		fix: "mv $1 .",
	},
	{
		wrong: `${NODE} --http 0 --http-host 0.0.0.0`,
		advice: /put a password in a file and pass (\S+) FILE/,
		fix: "echo secret > file",
		right: `${NODE} --http 0 --http-host 0.0.0.0 $1 file`,
	},
	{
		wrong: `${CLUSTER} --http 0 --http-host 0.0.0.0`,
		advice: /accept this with (\S+)/,
		right: `${CLUSTER} --http 0 --http-host 0.0.0.0 $1`,
	},
	{ first: `${NODE} --data-dir other`, wrong: "results", advice: /pass its (--data-dir)/, right: "results $1 other" },
	{ wrong: "factor 9973 --b2 900", advice: /pass (--b1) as well/, right: "factor 9973 --b2 900 $1 90 --nice 0" },
	{ before: "truncate -s 3G a.html", wrong: "page a.html", advice: /choose another name/, right: "page b.html" },
];

/** Without these capabilities, file permissions apply to root too. */
const AS_USER = process.getuid?.() === 0 ? ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] : [];

/** Waits until the command has ended, or a node has started. */
async function run(cwd: string, line: string) {
	const command = bed.run(line.split(" "), {
		cwd,
		program: [...AS_USER, process.execPath, CLI] as [string, ...string[]],
	});
	await until("it ends or starts", () => command.hasEnded || command.stdout.includes("node started"));
	const code = command.hasEnded ? (await command.ended).code : 0;
	return { command, code, output: command.stdout + command.stderr };
}

test.for(CASES)("$advice", async ({ before, first, wrong, advice, fix, right = wrong }, { skip }) => {
	skip(process.platform !== "linux", "the cases use Linux commands");
	const [cwd, port] = [bed.folder(), await freePorts(4)];
	const fill = (line: string, captured = "") =>
		line.replaceAll(/PORT(\d)/g, (_, n) => String(port + Number(n) - 1)).replaceAll("$1", () => captured);
	if (before !== undefined) execSync(fill(before), { cwd });
	if (first !== undefined) await run(cwd, fill(first));

	const provoked = await run(cwd, fill(wrong));
	expect(provoked.output).toMatch(advice);

	await provoked.command.end("SIGTERM");
	const [, captured] = advice.exec(provoked.output)!;
	if (fix !== undefined) execSync(fill(fix, captured), { cwd });

	const { code, output } = await run(cwd, fill(right, captured));
	expect(output).not.toMatch(advice);
	expect(code, output).toBe(0);
});

test.for([
	["gimps-data/tests/M9689-prp.save", "test 9689 --nice 0", 0, /save is refused/],
	["video.py", "--respond video.py", 1, /^gimps-node: .* too large for source code\n$/m],
] as const)("does not load 3 GB from %s", async ([file, line, code, message], { skip }) => {
	skip(process.platform !== "linux", "the cases use Linux commands");
	const cwd = bed.folder();
	execSync(`mkdir -p gimps-data/tests && truncate -s 3G ${file}`, { cwd });
	expect(await run(cwd, line)).toMatchObject({ code, output: expect.stringMatching(message) });
});
