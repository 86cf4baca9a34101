import { appendFileSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { takeOverFromPrime95, uploadState } from "../../src/gimps/upload-state.ts";
import { spoolFile } from "./prime95-spool.ts";

const line = (exponent: number, name = "Prime95"): string =>
	`{"status":"C", "exponent":${exponent}, "res64":"${String(exponent).padStart(16, "A")}", "program":{"name":"${name}"}}`;
const spooled = (exponent: number, type = 105, json = line(exponent)) => ({ type, exponent, json });
const logged = (exponent: number, response = ""): string =>
	`Sending result to server: UID: me/M1, M${exponent} is not prime. Res64: ${"A".repeat(14)}${exponent}.\n\n${response}`;
const BROKEN = "PrimeNet error 13: Server database full or broken\n";
const withLog = (...entries: string[]) => ({ ...ONLINE, "prime.log": entries.join("") });
const ONLINE = { "prime.txt": "UsePrimenet=1\r\n" };
const ALL_LOGGED = withLog(logged(67), logged(71), logged(73));
const OFFLINE = { "prime.txt": "UsePrimenet=0\n" };

describe("after a switch from Prime95", () => {
	let folder = "";
	beforeEach(() => {
		folder = mkdtempSync(join(tmpdir(), "switch-"));
	});
	afterEach(() => rmSync(folder, { recursive: true }));
	const linesOf = (name: string): string[] => readFileSync(join(folder, name), "utf8").trim().split(/\r?\n/);
	const takeOver = () => takeOverFromPrime95(folder, { log: () => {} });

	it.each<[string, Record<string, string | Buffer>, number[]]>([
		["has sent everything", ALL_LOGGED, [83]],
		["has no log", ONLINE, [67, 71, 73, 83]],
		["has an empty log and spool", { ...withLog(), "prime.spl": spoolFile([]) }, [67, 71, 73, 83]],
		["has one left", { ...ALL_LOGGED, "prime.spl": spoolFile([spooled(67, -1), spooled(71)]) }, [71, 83]],
		["has spooled no JSON", { ...ALL_LOGGED, "prime.spl": spoolFile([spooled(73, 105, "")]) }, [73, 83]],
		["has one that is not in the file", { ...ALL_LOGGED, "prime.spl": spoolFile([spooled(79)]) }, [83, 79]],
		["has a damaged spool", { ...ALL_LOGGED, "prime.spl": spoolFile([spooled(71)]).subarray(0, 99) }, [67, 71, 73, 83]],
		["never used the server", OFFLINE, [67, 71, 73, 83]],
		["has quit", { ...OFFLINE, "prime.log": logged(67) }, [71, 73, 83]],
		["abandoned a result", withLog(logged(67), logged(71, BROKEN), logged(73)), [71, 83]],
		["succeeded on a retry", withLog(logged(67, BROKEN), logged(67), logged(71), logged(73)), [83]],
		["never logged a result", withLog(logged(67), logged(73), "Getting assignment\n", BROKEN), [71, 83]],
		["truncated its log", withLog("Prior log file entries removed.\n", logged(73)), [67, 71, 83]],
		["was replaced earlier", { ...ALL_LOGGED, "prime.ini": "program = gimps-node 1.5.0\n" }, [67, 71, 73, 83]],
		["has left only its results", {}, [67, 71, 73, 83]],
	])("that %s, only the rest is sent", async (_, files, expected) => {
		const results = `${[line(67), line(71), line(73), line(83, "gimps-node")].join("\r\n")}\r\n`;
		for (const [name, content] of Object.entries({ ...files, "results.json.txt": results })) {
			writeFileSync(join(folder, name), content);
		}

		await takeOver();
		await takeOver();

		const sent = existsSync(join(folder, "results_sent.txt")) ? linesOf("results_sent.txt") : [];
		const unsent = linesOf("results.json.txt").filter((each) => !sent.includes(each));
		expect(unsent.map((each) => JSON.parse(each).exponent)).toEqual(expected);
		expect(uploadState(folder).unsent).toEqual(unsent);
		expect(new Set(sent).size).toBe(sent.length);
	});

	it.each(["", `${line(67)}\n`])("results appended later are sent (%#)", async (before) => {
		writeFileSync(join(folder, "prime.log"), ALL_LOGGED["prime.log"]);
		writeFileSync(join(folder, "results.json.txt"), before);
		await takeOver();
		appendFileSync(join(folder, "results.json.txt"), `${line(71)}\n`);
		await takeOver();
		expect(uploadState(folder).unsent).toEqual([line(71)]);
	});

	it("a finished proof goes to where it is uploaded from, and a partial one stays", async () => {
		for (const name of ["p332192831.proof", "p332192857.proof.tmp"]) writeFileSync(join(folder, name), "");
		expect(uploadState(folder).proofs).toBe(1);
		await takeOver();
		expect(readdirSync(folder).toSorted()).toEqual(["p332192857.proof.tmp", "proof"]);
		expect(readdirSync(join(folder, "proof"))).toEqual(["p332192831.proof"]);
	});
});
