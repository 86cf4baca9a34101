// `results --export --primenet` against a fake of GIMPS's server, disturbed in many ways. The client is a stand-in, and
// also the real AutoPrimeNet if the variable AUTOPRIMENET names it.
import { hash } from "node:crypto";
import { cpSync, globSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import {
	type FakeServer,
	type Fault,
	REAL_CLIENTS,
	redirectingScript,
	startFakeServer,
	uploaderScript,
} from "../../gimps/primenet-server.ts";
import { readReleased } from "../../gimps/server-answers.ts";
import type { DaemonProcess } from "../../helpers/daemon-process.ts";
import { FAST_TIMERS } from "../../helpers/fast-timers.ts";
import { skipIf } from "../../helpers/skip.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { hasPython, WITH_PYTHON } from "../work/python.ts";

/** The range has three tests with proofs, and three factors. */
const [TESTED, FACTORED] = [
	[9_719, 9_721, 9_749],
	[9_733, 9_739, 9_743],
];
const CLUB =
	"--network-key club.key --id 1 --data-dir gimps-data --prove-above 0 --double-check 0 --from 9700 --to 9750";
const UPLOAD = "results --export out --primenet --user anna --from 9000";
const NODE = "gimps-data/node-1";

type Request = "result" | "offer" | "data";

const bed = new TestBed();
afterEach(() => bed.close());

/** A user's folder, with a node that has finished the range, and a server of its own. */
class Hunter {
	readonly folder = bed.folder();
	readonly requests: Request[] = [];
	server!: FakeServer;
	running!: DaemonProcess;
	/** Called for each request, with its number among those of its kind. */
	onRequest: (request: Request, number: number, exponent: number) => Fault = () => undefined;

	static async create(template: string, real?: string): Promise<Hunter> {
		const hunter = new Hunter();
		const notice = (request: Request, exponent?: string): Fault => {
			hunter.requests.push(request);
			return hunter.onRequest(request, hunter.requests.filter((each) => each === request).length, Number(exponent));
		};
		hunter.server = await startFakeServer({
			work: [],
			certificates: [],
			startValue: () => Buffer.alloc(0),
			fault: ({ t, n }) => (t === "ar" ? notice("result", n) : undefined),
			proofFault: ({ Exponent }) => notice(Exponent === undefined ? "data" : "offer", Exponent),
		});
		onTestFinished(() => hunter.server.close());

		const { url } = hunter.server;
		cpSync(template, hunter.folder, { recursive: true });
		writeFileSync(hunter.path("autoprimenet.py"), real ? redirectingScript(real, url) : uploaderScript(url));
		return hunter;
	}

	path(name: string): string {
		return join(this.folder, name);
	}

	find(pattern: string): string[] {
		return globSync(pattern, { cwd: this.folder }).map((name) => this.path(name));
	}

	remove(pattern: string): void {
		// A running upload may add a file to a folder that is being deleted.
		for (const path of this.find(pattern)) rmSync(path, { recursive: true, force: true, maxRetries: 5 });
	}

	cutOff(pattern: string): void {
		for (const path of this.find(pattern)) truncateSync(path, Math.floor(0.7 * statSync(path).size));
	}

	/** Sends the signal to the running command and its children, as a terminal does. */
	signal(name: NodeJS.Signals): void {
		process.kill(-this.running.child.pid!, name);
	}

	async run(line = UPLOAD, cwd = this.folder): Promise<{ code: number | null; stderr: string }> {
		this.running = bed.run(line.split(" "), { cwd, env: { ...WITH_PYTHON, ...FAST_TIMERS }, tied: false });
		const { code } = await this.running.ended;
		return { code, stderr: this.running.stderr };
	}

	/** Runs the node without room for proofs. Returns its count of unreported results, and how many proofs it keeps. */
	async squeeze(): Promise<{ unreported: number; proofs: number }> {
		const node = await bed.node([...CLUB.split(" "), "--proof-disk=0.000001"], { cwd: this.folder });
		await node.logged("range settled");
		// After any export, a running node deletes the proofs that it may.
		await this.run("results --export empty --from 20000");
		const { unreported } = (await node.state()).hunt!;
		await node.end("SIGTERM");
		return { unreported, proofs: this.find(`${NODE}/proofs/*.proof`).length };
	}

	expectAllOnServer(template: string): void {
		const proofs = globSync(`${NODE}/proofs/*.proof`, { cwd: template });
		expect(this.server.exponents).toEqual(new Set([...TESTED, ...FACTORED]));
		expect(new Set(this.server.proofs.keys())).toEqual(
			new Set(proofs.map((name) => hash("md5", readFileSync(join(template, name))))),
		);
	}
}

const kill = (hunter: Hunter): void => hunter.signal("SIGKILL");
const interrupt = (hunter: Hunter): void => hunter.signal("SIGINT");
const removing = (pattern: string) => (hunter: Hunter) => hunter.remove(pattern);
const cutting = (pattern: string) => (hunter: Hunter) => hunter.cutOff(pattern);

interface Disturbance {
	/** The second request of this kind is disturbed. */
	readonly at?: Request;
	readonly during?: (hunter: Hunter) => void;
	readonly fault?: Fault;
	readonly afterwards?: (hunter: Hunter) => void;
	readonly code?: number;
}

const DISTURBANCES: Record<string, Disturbance> = {
	"a kill, a lost result and deleted copies": {
		at: "result",
		during: kill,
		fault: "lost",
		afterwards: removing("out/**/*.proof"),
	},
	"a kill, a lost answer and a deleted folder": {
		at: "data",
		during: kill,
		fault: "answer lost",
		afterwards: removing("out"),
	},
	"a kill and copies that are cut off": {
		at: "offer",
		during: kill,
		fault: "lost",
		afterwards: cutting("out/proof/*"),
	},
	"Ctrl-C and deleted copies": { at: "offer", during: interrupt, afterwards: removing("out/**/*.proof"), code: 130 },
	"the deletion of the copies meanwhile": { at: "result", during: removing("out/**/*.proof"), code: 1 },
	"the deletion of the lists meanwhile": { at: "data", during: removing("out/**/*.txt") },
	"the deletion of the folder meanwhile": {
		at: "data",
		during: (hunter) => {
			hunter.remove("out");
			interrupt(hunter);
		},
	},
	"a lost answer to a result": { at: "result", fault: "answer lost" },
	"a failing proof server": { at: "offer", fault: 507, code: 1 },
	"records that are cut off": { afterwards: cutting("**/reported.txt"), code: 0 },
};

describe("an upload", { ...skipIf(!hasPython, "python3 is not installed"), timeout: 240_000 }, () => {
	let template = "";
	const ownBed = new TestBed();
	afterAll(() => ownBed.close());
	beforeAll(async () => {
		template = ownBed.folder();
		await ownBed.run(["key", "club.key"], { cwd: template, tied: false }).ended;
		const node = await ownBed.node([...CLUB.split(" "), "--workers", "1"], { cwd: template });
		await node.logged("range settled");
		await node.end("SIGTERM");
	}, 120_000);

	describe.each([undefined, ...REAL_CLIENTS].map((real) => ({ real, name: real ?? "a stand-in" })))(
		"with $name",
		({ real }) => {
			it("prints no warning, releases the proofs, and is not repeated", async () => {
				const hunter = await Hunter.create(template, real);
				expect(await hunter.squeeze()).toEqual({ unreported: 6, proofs: 3 });

				const { code, stderr } = await hunter.run();
				expect([code, stderr.replaceAll(/^AutoPrimeNet: (Sending result|Proof file).*\n/gm, "")]).toEqual([
					0,
					"added 6 results and 3 proofs to out\nuploaded 6 results and 3 proofs\n",
				]);
				hunter.expectAllOnServer(template);
				if (process.platform !== "win32") expect(statSync(hunter.path("out")).mode & 0o077).toBe(0);
				expect(await hunter.squeeze()).toEqual({ unreported: 0, proofs: 0 });

				hunter.requests.length = 0;
				hunter.remove("out");
				expect([(await hunter.run()).code, hunter.requests]).toEqual([0, []]);
			});

			it("tells what it has uploaded from what the server already had", async () => {
				const hunter = await Hunter.create(template, real);
				await hunter.run(`${UPLOAD} --to 9735`);
				for (const pattern of ["out", "**/reported.txt"]) hunter.remove(pattern);

				const summary = "\nuploaded 3 results and 1 proof\nthe server already had 3 results and 2 proofs\n";
				expect(await hunter.run()).toEqual({ code: 0, stderr: expect.stringContaining(summary) });
				expect(readReleased(hunter.path(NODE))).toEqual(hunter.server.exponents);
			});

			it.for(Object.keys(DISTURBANCES))("loses nothing by %s", async (name) => {
				const { at, during, fault, afterwards, code } = DISTURBANCES[name]!;
				const hunter = await Hunter.create(template, real);
				hunter.onRequest = (request, number) => {
					if (request !== at || number !== 2) return undefined;
					during?.(hunter);
					return fault;
				};

				const first = await hunter.run();
				if (code !== undefined) expect(first.code, first.stderr).toBe(code);
				if (first.code === 0) hunter.expectAllOnServer(template);
				afterwards?.(hunter);
				const released = readReleased(hunter.path(NODE)).intersection(new Set(TESTED));
				expect(released.size).toBeLessThanOrEqual(hunter.server.proofs.size);

				hunter.onRequest = () => undefined;
				expect(await hunter.run()).toEqual({ code: 0, stderr: expect.not.stringMatching(/error|rejected/i) });
				hunter.expectAllOnServer(template);
				expect(readReleased(hunter.path(NODE))).toEqual(hunter.server.exponents);
			});

			it("reports a refused proof once, keeps it, and sends it if the server relents", async () => {
				const hunter = await Hunter.create(template, real);
				hunter.onRequest = (request, _, exponent) => (request === "offer" && exponent === 9_721 ? 401 : undefined);

				const first = await hunter.run();
				expect(first).toEqual({ code: 1, stderr: expect.stringMatching(/the proof of M9721 was rejected.*401/) });
				expect(await hunter.run()).toEqual({ code: 0, stderr: expect.not.stringMatching(/9721|error/) });
				expect(await hunter.squeeze()).toEqual({ unreported: 0, proofs: 1 });

				hunter.onRequest = () => undefined;
				expect((await hunter.run()).code).toBe(0);
				hunter.expectAllOnServer(template);
			});

			it("by work reports a refused proof once, and keeps it", async () => {
				const hunter = await Hunter.create(template, real);
				const work = "work --user anna --primenet --proof-power 2 --nice 0 --exit-when-done";
				writeFileSync(hunter.path("worktodo.txt"), "PRP=N/A,1,2,9721,-1,99,0\n");
				await hunter.run("work --user anna --proof-power 2 --nice 0 --exit-when-done");

				hunter.onRequest = (request) => (request === "offer" ? 500 : undefined);
				expect(await hunter.run(work)).toEqual({ code: 1, stderr: expect.not.stringContaining("rejected") });

				hunter.onRequest = (request) => (request === "offer" ? 401 : undefined);
				expect(await hunter.run(work)).toEqual({ code: 0, stderr: expect.stringContaining("M9721 was rejected") });
				expect(await hunter.run(work)).toEqual({ code: 0, stderr: expect.not.stringContaining("9721") });
				expect(hunter.find("proof/*.proof")).toHaveLength(1);
			});
		},
	);

	describe.each(REAL_CLIENTS)("with the real %s", (real) => {
		it("records the refusals that AutoPrimeNet would repeat forever", async () => {
			const hunter = await Hunter.create(template, real);
			hunter.onRequest = (request, _, exponent) =>
				request === "result" ? [7, 44, 46][FACTORED.indexOf(exponent)] : undefined;

			expect(await hunter.run()).toEqual({
				code: 1,
				stderr: expect.stringMatching(/the server rejected 3 results\n$/),
			});
			expect(hunter.requests.filter((each) => each === "result")).toHaveLength(6);
			expect((await hunter.run()).code).toBe(0);
			expect(
				readFileSync(hunter.path("out/reported.txt"), "utf8")
					.match(/(?<=rejected: PrimeNet error )\d+/g)!
					.toSorted(),
			).toEqual(["44", "46", "7"]);
		});

		it("tells nobody but GIMPS of a new prime", async () => {
			const hunter = await Hunter.create(template, real);
			await hunter.run("results --export out --user anna");
			const program = { name: "gimps-node", version: "" };
			const line = { status: "P", exponent: 160_000_103, worktype: "PRP-3", res64: "0000000000000001", program };
			writeFileSync(hunter.path("out/results.json.txt"), `${JSON.stringify(line)}\n`);

			await hunter.run(`${UPLOAD}00`);
			expect([hunter.server.exponents, hunter.server.strayPosts]).toEqual([new Set([160_000_103]), []]);
		});
	});

	it("that never delivers a result fails each time, although the server refuses its proof", async () => {
		const hunter = await Hunter.create(template);
		hunter.onRequest = (request, _, exponent) => (request === "result" && exponent === 9_721 ? "lost" : undefined);

		for (let run = 0; run < 2; run++) {
			expect(await hunter.run()).toEqual({ code: 1, stderr: expect.stringContaining("upload 1 result and 1 proof") });
		}
		expect(await hunter.squeeze()).toEqual({ unreported: 1, proofs: 1 });
	});

	it("sends the proofs that 2.0.0 has wrongly listed, which the node keeps until then", async () => {
		const hunter = await Hunter.create(template);
		writeFileSync(hunter.path(`${NODE}/proofs/uploaded.txt`), `\n${TESTED.join("\n")}`);

		expect(await hunter.squeeze()).toEqual({ unreported: 6, proofs: 3 });
		expect((await hunter.run()).code).toBe(0);
		hunter.expectAllOnServer(template);
		expect(await hunter.squeeze()).toEqual({ unreported: 0, proofs: 0 });
	});

	it.for(["no node", "a node of its own"])("works on another computer with %s", async (kind) => {
		const hunter = await Hunter.create(template);
		const laptop = bed.folder();
		await hunter.run("results --export out --user anna");
		for (const name of ["out", "autoprimenet.py"]) cpSync(hunter.path(name), join(laptop, name), { recursive: true });
		if (kind !== "no node") {
			const node = await bed.node(["--data-dir", "gimps-data"], { cwd: laptop });
			await node.end("SIGTERM");
		}

		expect(await hunter.run(UPLOAD, laptop)).toEqual({ code: 0, stderr: expect.stringContaining("copy reported.txt") });
		hunter.expectAllOnServer(template);
		expect(readReleased(hunter.path(NODE))).toEqual(new Set());

		cpSync(join(laptop, "out/reported.txt"), hunter.path("out/reported.txt"));
		await hunter.run("results --export out");
		expect(readReleased(hunter.path(NODE))).toEqual(hunter.server.exponents);
		expect(hunter.find("out/**/*.proof")).toEqual([]);
	});
});
