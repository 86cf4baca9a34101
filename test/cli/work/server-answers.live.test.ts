// How work --primenet follows the answers of GIMPS's server. A small client of our own stands in for
// AutoPrimeNet. If the variable AUTOPRIMENET names the real one, that also lives through a random series
// of events. The server is a fake on this machine.
import { type ChildProcess, spawn } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { isPrime } from "../../../src/engine/limits.ts";
import { END, P, prpSave, START, x } from "../../engine/saves/prime95-file.ts";
import {
	type FakeServer,
	type FakeServerOptions,
	type Fields,
	REAL_CLIENTS,
	redirectingScript,
	startFakeServer,
} from "../../gimps/primenet-server.ts";
import { spoolFile } from "../../gimps/prime95-spool.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { CLI } from "../../helpers/daemon-process.ts";
import { FAST_TIMERS } from "../../helpers/fast-timers.ts";
import { SEED } from "../../helpers/seed.ts";
import { until } from "../../helpers/until.ts";
import { runGimpsNode } from "../gimps-node.ts";
import { skipIf } from "../../helpers/skip.ts";
import { hasPython, WITH_PYTHON } from "./python.ts";

/** The part of the Python package Requests in which the wrapper sees each request. */
const SMALL_REQUESTS = `
import types, urllib.parse, urllib.request
class Response:
    content = property(lambda self: self.raw.read())
class Session:
    def request(self, method, url, params):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        return types.SimpleNamespace(ok=True, content=opener.open(url + "?" + urllib.parse.urlencode(params)).read())
`;

/** Like AutoPrimeNet, it fetches only into a list without assignments, and ignores the answers to its reports. */
const smallClient = (url: string): string => `
import argparse, os, re, sys, time, types, requests
os.chdir(sys.argv[sys.argv.index("--workdir") + 1])
def ask(**params):
    text = requests.Session().request("GET", "${url}v5server/", params=params).content.decode()
    return dict(line.partition("=")[::2] for line in text.split("\\n"))
read = lambda: open("worktodo.txt").read()
listed = lambda: re.findall(r"^(\\w+=(\\w{32}),1,2,(\\d+),.*\\n)", read(), re.M)
if "--unreserve" in sys.argv:
    line, key, _ = next(each for each in listed() if each[2] == sys.argv[-1])
    ask(t="au", k=key)
    rest = read().replace(line, "")
    open("worktodo.txt", "w").write(rest)
    sys.exit()
if os.path.exists("results.json.txt") and "--timeout" in sys.argv: open("results_sent.txt", "w").write(open("results.json.txt").read())
def get_assignments(tasks):
    work = {} if tasks else ask(t="ga")
    if "k" in work:
        open("worktodo.txt", "a").write("PRP={k},1,2,{n},-1,99,0,3,{rt}\\n".format(**work))
argparse.ArgumentParser().parse_args([])
get_assignments([types.SimpleNamespace(uid=key, n=int(n)) for _, key, n in listed()])
while "--timeout" not in sys.argv:
    for _, key, n in listed():
        stat = open(f"p{n}.stat").read() if os.path.exists(f"p{n}.stat") else ""
        ask(t="ap", k=key, p="".join(re.findall("([0-9.]+)%", stat)) or 0)
    time.sleep(0.5)
`;

const idOf = (n: number): string => String(n).padStart(32, "A");
const prp = (n: number, rt = 1): Fields => ({
	w: 150,
	k: idOf(n),
	A: 1,
	b: 2,
	n,
	c: -1,
	sf: 99,
	saved: 0,
	base: 3,
	rt,
});

const ecmLine = (n: number): string => `ECM2=${idOf(n)},1,2,1277,-1,50000,5000000,3\n`;
/** A certificate without its start value is set aside. */
const certLine = (n: number): string => `Cert=${idOf(n)},1,2,86243,-1,${500 + n}\n`;
/** Only Prime95 can finish this test's proof, so its line is set aside. */
const TWO_PART_SAVE = prpSave(22, START, START, [x(START), x(START)], END, { parts: 2 });

function prime95Result(exponent: number, fields: object): string {
	const origin = { program: { name: "Prime95", version: "30.19" }, timestamp: "2026-12-01 10:00:00" };
	return `${JSON.stringify({ ...fields, exponent, ...origin, aid: idOf(exponent) })}\n`;
}
const noFactor = (n: number): string => prime95Result(n, { status: "NF", worktype: "P-1", b1: 50_000 });
const composite = (n: number): string =>
	prime95Result(n, { status: "C", worktype: "PRP-3", res64: idOf(n).slice(16), "residue-type": 1 });

describe("work --primenet", skipIf(!hasPython, "python3 is not installed"), () => {
	let folder = "";
	let output = "";
	let child: ChildProcess | undefined;
	let ended: Promise<number | null> = Promise.resolve(null);
	let server: FakeServer | undefined;

	beforeEach(() => {
		[folder, output] = [temporaryFolder(), ""];
		mkdirSync(join(folder, "library"));
		put("worktodo.txt", "");
	});
	afterEach(async () => {
		await stop();
		await server?.close();
	});

	const put = (name: string, content: string | Buffer): void => writeFileSync(join(folder, name), content);
	const read = (name: string): string =>
		existsSync(join(folder, name)) ? readFileSync(join(folder, name), "utf8") : "";
	const status = async (): Promise<string> =>
		(await runGimpsNode(["status", "--dir", folder], { dataDir: folder })).out;
	const idsOf = (kind: string): unknown[] =>
		server!.calls.filter(({ t, fault }) => t === kind && !fault).map(({ k }) => k);

	async function serve(options: Partial<FakeServerOptions>, real?: string): Promise<void> {
		server = await startFakeServer({ work: [], certificates: [], startValue: () => Buffer.alloc(0), ...options });
		put("autoprimenet.py", real === undefined ? smallClient(server.url) : redirectingScript(real, server.url));
		if (real === undefined) put("library/requests.py", SMALL_REQUESTS);
	}

	function start(...args: readonly string[]): void {
		const command = [CLI, "work", "--dir", folder, "--user", "me", "--nice", "0", "--primenet", ...args];
		const env = { ...WITH_PYTHON, ...FAST_TIMERS, PYTHONPATH: join(folder, "library") };
		const started = spawn(process.execPath, command, { env });
		for (const stream of [started.stdout, started.stderr]) {
			stream.setEncoding("utf8").on("data", (text: string) => (output += text));
		}

		child = started;
		ended = new Promise((resolve) => {
			started.on("close", resolve);
		});
	}

	async function stop(signal: NodeJS.Signals = "SIGINT"): Promise<void> {
		child?.kill(signal);
		await ended;
	}

	it("gets past lines that it cannot do, gives back only its own, and leaves the others as they were", async () => {
		await serve({ work: [prp(4_421, 4), prp(4_441)] });
		const ofPrime95 = [
			`ECM2=${idOf(1)},1,2,1277,-1,50000,5000000,3`,
			`PRP=${idOf(2)},1,2,${P},-1,99,0`,
			`Cert=${idOf(3)},1,2,86243,-1,500`,
			`Cert=${idOf(4)},1,2,332192831,-1,300000000`,
		];
		const list = `[Worker #1]\n${ofPrime95.join("\n")}\n`;
		put("worktodo.txt", list);
		put("p0001279", TWO_PART_SAVE);
		start("--workpref", "104", "--workers", "2");

		await until("the usable line is done", () => read("results.json.txt").includes('"exponent":4441'));
		expect(idsOf("au")).toEqual([idOf(4_421)]);
		expect(output).toContain("earn no credit");
		expect(read("prime.ini")).toMatch(/CertMaxExponent = \d+/);
		expect(await status()).toMatch(
			/but idle\n[^]*ECM2 is not supported\n.*2 parts.*\n.*its start value.*\n.*expire before/,
		);
		expect(read("worktodo.txt")).toBe(list);
		expect(idsOf("ap")).toEqual(expect.arrayContaining([2, 3, 4].map(idOf)));
		expect(idsOf("ap")).not.toContain(idOf(1));
	});

	describe.each([undefined, ...REAL_CLIENTS].map((real) => [real ?? "the small client", real]))(
		"with %s",
		(_, real) => {
			it("fetches past inherited ECM and P+1 lines, and neither reports nor changes them", async () => {
				await serve({ work: [prp(4_441)] }, real);
				const lines = Array.from({ length: 20 }, (__, n) => ecmLine(n) + ecmLine(n + 20).replace("ECM2", "Pplus1"));
				const inherited = `${lines.join("")}ECM2=1,2,1619,-1,50000,5000000,3\n`;
				put("worktodo.txt", `${inherited}PRP=1,2,4447,-1,99,0\n`);

				start("--exit-when-done", "--proof-power", "0");
				expect(await ended, output).toBe(0);
				expect(read("results.json.txt")).toContain('"exponent":4441');
				expect(read("worktodo.txt")).toBe(inherited);
				expect(idsOf("ap").filter((id) => inherited.includes(String(id)))).toEqual([]);
			});

			it("reports our own saves as status shows them, even if a progress file is outdated", async () => {
				await serve({}, real);
				cpSync(new URL("../../old-data/0.1.0-work/data", import.meta.url), join(folder, "gimps-data"), {
					recursive: true,
				});
				put("gimps-data/paused", "");
				put("worktodo.txt", `PRP=${idOf(1)},1,2,132059,-1,99,0\nPminus1=${idOf(2)},1,2,220573,-1,93000,93000\n`);
				put("p132059.stat", "Iter# = 1 [ 0.000757% complete] [ 1.0000 msec/iter]\n");

				const shown = (await status()).match(/[\d.]+(?= %)/g)!.map(Number);
				start();
				await until("both are reported", () => idsOf("ap").length > 1);

				const reported = [1, 2].map((n) => Number(server!.calls.find(({ t, k }) => t === "ap" && k === idOf(n))!["p"]));
				expect(reported).toEqual(shown.map((percent) => expect.closeTo(percent, 1)));
			});

			it("reports the progress of a Prime95 test that is not running, from the first contact", async () => {
				await serve({}, real);
				put("worktodo.txt", `PRP=${idOf(P)},1,2,${P},-1,99,0\n`);
				put("p0001279", TWO_PART_SAVE);
				start();
				await until("progress is reported", () => idsOf("ap").length > 0);
				expect(Number(server!.calls.find(({ t }) => t === "ap")!["p"])).toBeCloseTo((100 * START) / P);
			});
		},
	);

	it("stops fetching at the assignment limit", async () => {
		await serve({ work: [prp(P), prp(4_441)] });
		put("worktodo.txt", [1, 2, 3].map(certLine).join("") + ecmLine(4));
		put("p0001279", TWO_PART_SAVE);
		start();
		await until("it pauses", () => output.includes("fetching is paused"));
		expect(await status()).toMatch(/^held +4 .* stops at 4$[^]*^warning +fetching is paused/m);

		await stop();
		start("--exit-when-done");
		expect(await ended).toBe(1);
		expect(idsOf("ga")).toHaveLength(1);
	});

	it("corrects requests that would close a test or exceed the limit", async () => {
		await serve({});
		put("worktodo.txt", `${[1, 2, 3, 7].map(certLine).join("")}PRP=${idOf(4)},FFT2=1K,1,2,4421,-1,99,0,3,4\n`);
		put("results.json.txt", noFactor(4) + noFactor(5) + composite(5) + noFactor(6));

		const requests = [4, 5, 6].map((n) => `ask(t="ar", r=5, d=1, k="${idOf(n)}")\n`).join("");
		put("autoprimenet.py", `${read("autoprimenet.py").split("read = ")[0]}${requests}ask(t="ga")\n`);
		start("--exit-when-done");
		await ended;
		expect(server!.calls.slice(0, 3).map(({ d }) => d)).toEqual(["0", "0", "1"]);
		expect(idsOf("ga")).toEqual([]);
	});

	it.each([
		["ada", true],
		["ME", false],
	])("compares --user with Prime95's account %s before connecting", async (account, isWarned) => {
		put("prime.txt", `V5UserID=${account}\r\n`);
		put("autoprimenet.py", 'print("connecting")\n');
		start("--exit-when-done");
		expect(await ended).toBe(0);
		expect(output.split("connecting")[0]!.includes(`pass --user ${account} `)).toBe(isWarned);
	});

	it("continues a Prime95 test without its proof with --proof-disk 0", async () => {
		put("worktodo.txt", `PRP=1,2,${P},-1,99,0\n`);
		put("p0001279", TWO_PART_SAVE);
		await runGimpsNode(["work", "--dir", folder, "--exit-when-done", "--proof-disk", "0"], { dataDir: folder });
		expect(read("results.json.txt")).toContain(`"exponent":${P}`);
	});

	it("replaces a cancelled test, which goes first again once resumed", async () => {
		const p = 756_839;
		const isEnded = (k?: string): boolean => k === idOf(p) && existsSync(join(folder, `p${p}.stat`));
		await serve({ work: [prp(p), prp(859_433)], fault: ({ k }) => (isEnded(k) ? 47 : undefined) });
		start();
		await until("the replacement runs", () => existsSync(join(folder, "p859433.stat")));

		const shown = await status();
		expect(shown).toMatch(/^leftover M756839 uses [\d.]+ .iB .* delete .*gimps-data.tests.M756839-prp/m);
		expect(read("worktodo.txt")).toContain(
			`; dropped by the server (work no longer needed): PRP=${idOf(p)},1,2,${p},-1,99,0,3,1\n`,
		);
		expect(readdirSync(join(folder, "gimps-data", "tests"))).toContain(`M${p}-prp.save`);
		expect(idsOf("au")).toEqual([]);

		put("worktodo.add", `${/write (\S+) to worktodo.add/.exec(shown)![1]}\n`);
		await until("it continues", () => /"resumedAt":[1-9]/.test(read("gimps-data/status.json")));
		await stop();
		start();
		await until("it goes first after a restart", () => read("gimps-data/status.json").includes(`"exponent":${p}`));
	});

	it("pauses and warns if the server keeps sending what it cannot do", async () => {
		await serve({ work: [4_421, 4_441, 4_447, 4_451].map((p) => prp(p, 4)) });
		start();
		await until("it warns", () => output.includes("3 times in a row"));
		expect(await status()).toMatch(/^warning .*requested less often/m);
	});

	it("warns of an error that AutoPrimeNet only logs, and keeps the user's lower limit of certificates", async () => {
		put("autoprimenet.py", 'import time\nprint("PrimeNet error 47: Work no longer needed")\ntime.sleep(600)\n');
		put("prime.ini", "[PrimeNet]\nCertMaxExponent = 1000\n");
		start();
		await until("it warns", () => output.includes("find the assignment in autoprimenet.log"));
		expect(read("prime.ini")).toContain("CertMaxExponent = 1000\n");
	});

	it("restores the lines that version 1.5.0 hid", async () => {
		put(
			"worktodo.txt",
			"; set aside by gimps-node: ECM2=1,2,1277,-1,50000,0,3\r\n; set aside by gimps-node: Test=61\r\n",
		);
		expect((await runGimpsNode(["status", "--dir", folder, "--json"], { dataDir: folder })).out).toContain('"lines":1');

		await runGimpsNode(["work", "--dir", folder, "--exit-when-done"], { dataDir: folder });
		expect(read("worktodo.txt")).toBe("ECM2=1,2,1277,-1,50000,0,3\r\n");
		expect(read("results.json.txt")).toContain('"exponent":61');
	});

	it.each(REAL_CLIENTS.length > 0 ? REAL_CLIENTS : ["AutoPrimeNet"])(
		"survives a random series of events with %s",
		{ ...skipIf(REAL_CLIENTS.length === 0, "AUTOPRIMENET is not set to an autoprimenet.py"), timeout: 900_000 },
		async (real) => {
			const kinds = fc.constantFrom("good", "good", "good", "type 4", "ECM", "ended");
			const drawn = await fc.sample(kinds, { seed: SEED, numRuns: 10, unbiased: true });
			const primes = (from: number) => Array.from({ length: 300 }, (_, i) => from + i).filter(isPrime);
			const [small, large] = [primes(10_000), primes(3_000_000)];
			const offers = ["good", "stuck", ...drawn, "good"].map((kind, i) => {
				const work = prp((kind === "ended" ? large : small)[i]!, ["type 4", "stuck"].includes(kind) ? 4 : 1);
				return { kind, work: kind === "ECM" ? { ...work, w: 5, B1: 50_000, B2: 5_000_000, CR: 3 } : work };
			});
			const ids = (...wanted: string[]) =>
				offers.filter(({ kind }) => wanted.includes(kind)).map(({ work }) => work["k"]);
			const troubles = fc.constantFrom(3, 13, 32, "lost" as const, ...Array.from({ length: 30 }, () => undefined));
			const faults = await fc.sample(troubles, { seed: SEED, numRuns: 150, unbiased: true });
			const fault: FakeServerOptions["fault"] = ({ t, k = "" }) =>
				t === "ap" && ids("ended").includes(k) ? [43, 47][ids("ended").indexOf(k) % 2] : faults.shift();
			await serve({ work: offers.map(({ work }) => work), fault }, real);
			// An assignment with a save file is never given back.
			mkdirSync(join(folder, "gimps-data", "tests"), { recursive: true });
			put(`gimps-data/tests/M${small[1]}-prp.save`, "");
			// Prime95 has sent 4441, abandoned 4447, and still has the P-1 result of its test in the spool.
			const logged = (n: number): string =>
				`Sending result to server: M${n} is not prime. RES64: ${idOf(n).slice(16)}\n`;
			put("prime.txt", "V5UserID=me\nUsePrimenet=1\n");
			put("prime.log", `${logged(4_441)}${logged(4_447)}Deleting unprocessed message from spool file.\n`);
			put("prime.spl", spoolFile([{ type: 105, exponent: P, json: noFactor(P) }]));
			put("results.json.txt", composite(4_441) + composite(4_447) + noFactor(P));
			put("worktodo.txt", `PRP=${idOf(P)},1,2,${P},-1,99,0\n`);
			put("p0001279", TWO_PART_SAVE);
			const finished = [...ids("good"), ...[4_447, 4_451, 4_457].map(idOf)];

			start("--workers", "2");
			for (const [signal, appended] of [
				["SIGKILL", 4_451],
				["SIGINT", 4_457],
			] as const) {
				const count = idsOf("ar").length;
				await until("more results arrive", () => idsOf("ar").length > count && idsOf("ga").length > 1, 400_000);
				await stop(signal);
				put("results.json.txt", read("results.json.txt") + composite(appended));
				start("--workers", "2");
			}
			await until("all results have arrived", () => finished.every((id) => idsOf("ar").includes(id)), 600_000);
			await stop();
			const results = server!.calls.filter((call) => call["t"] === "ar" && !call["fault"]);
			const reported = (done: string) => new Set(results.filter(({ d }) => d === done).map(({ k }) => k));
			expect([reported("1"), reported("0")], output).toEqual([new Set(finished), new Set([idOf(P)])]);
			// Prime95's assignment is reported under the ID of the newly registered computer.
			const { g } = server!.calls.findLast(({ t }) => t === "uc")!;
			expect(server!.calls).toContainEqual(expect.objectContaining({ t: "ap", k: idOf(P), g }));
			expect(server!.mostHeld).toBeLessThanOrEqual(6);
			expect(ids("type 4", "ECM")).toEqual(expect.arrayContaining(idsOf("au")));
			for (const id of ids("ended", "stuck")) expect(read("worktodo.txt")).toContain(id);
			expect(output).not.toMatch(/(Illegal|Bad) line/);
		},
	);
});
