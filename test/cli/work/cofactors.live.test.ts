// `gimps-node work` on lines with known factors, compared with mprime's results and with plain BigInt.
import { hash } from "node:crypto";
import { existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { identityOfLine } from "../../../src/gimps/result-identity.ts";
import { ListParser } from "../../../src/gimps/known/list-parser.ts";
import { type GimpsResult, resultSentence } from "../../../src/gimps/result.ts";
import vectors from "../../engine/vectors/cofactors.json" with { type: "json" };
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const WORK = ["work", "--exit-when-done", "--nice", "0", "--proof-power", "5"];

test.for(vectors.cases)("$line gives mprime's result and proof across a kill", async ({ line, result }) => {
	const folder = folderWith(line);
	const killed = bed.run(WORK, { cwd: folder });

	await until("a residue is stored", () => globSync("gimps-data/tests/*/*.residue", { cwd: folder }).length > 0);
	await killed.end("SIGKILL");
	await run(folder, ...WORK);
	expect(resultsIn(folder)).toMatchObject([result]);
	expect(resultsIn(folder)[0]!["res64"]).toBe(result.res64);
	expect(hash("md5", readFileSync(join(folder, `proof/${result.exponent}-5.proof`)))).toBe(result.proof.md5);
});

test.for(["0", "2"])("small cofactors get the verdict of Fermat's test, with proofs of power %s", async (power) => {
	const cases = [
		[11, 23],
		[29, 233],
		[29, 1103, 233],
		[29, 233 * 1103],
		[881, 26_431],
		[883, 8831],
		[883, 8831, 63_577],
	];
	const folder = folderWith(...cases.map(([p, ...factors]) => `PRPDC=1,2,${p},-1,1,2,"${factors.join()}"`));
	await run(folder, ...WORK.slice(0, -1), power);

	const expected = cases.map(([exponent, ...factors]) => {
		const cofactor = factors.reduce((rest, factor) => rest / BigInt(factor), 2n ** BigInt(exponent!) - 1n);
		return { exponent, "known-factors": factors.map(String), status: passesFermat(cofactor) ? "P" : "C" };
	});
	expect(resultsIn(folder)).toMatchObject(expected);
	expect(globSync("proof/*", { cwd: folder })).toHaveLength(power === "0" ? 0 : cases.length);
});

test("a probably prime cofactor is not taken for a Mersenne prime", async () => {
	const folder = folderWith('PRP=1,2,881,-1,"26431"', "Test=61");
	await run(folder, ...WORK, "--on-prime", "touch prime-$GIMPS_EXPONENT");
	await until("the real prime is announced", () => existsSync(join(folder, "prime-61")));
	expect(existsSync(join(folder, "prime-881"))).toBe(false);
	expect(JSON.parse(await run(folder, "status", "--dir", ".", "--json"))).toMatchObject({
		primes: ["61"],
		primeCofactors: ["M881/26431"],
	});

	const verified: GimpsResult = JSON.parse(await run(folder, "verify", "proof/881-5.proof"));
	for (const result of [resultsIn(folder)[0]!, verified]) {
		expect(resultSentence(result)).toContain("the cofactor M881/26431 is a probable prime");
		expect(identityOfLine(result)).not.toBe(identityOfLine({ ...result, "known-factors": undefined }));
		expect(new ListParser(3, 1_000).parseLine(JSON.stringify(result))).toBe("unsupported result type");
	}
});

test("a line with a false factor stays, and fails the run once the other lines are done", async () => {
	const line = 'PRP=1,2,1277,-1,"5"';
	const folder = folderWith(line, "Test=61");
	expect((await bed.run(WORK, { cwd: folder }).ended).code).toBe(1);
	expect(resultsIn(folder)).toMatchObject([{ exponent: 61 }]);
	expect(readFileSync(join(folder, "worktodo.txt"), "utf8")).toBe(`${line}\n`);
});

function folderWith(...lines: readonly string[]): string {
	const folder = bed.folder();
	writeFileSync(join(folder, "worktodo.txt"), `${lines.join("\n")}\n`);
	return folder;
}

async function run(cwd: string, ...args: readonly string[]): Promise<string> {
	const command = bed.run(args, { cwd });
	expect((await command.ended).code, command.stderr).toBe(0);
	return command.stdout;
}

function resultsIn(folder: string): GimpsResult[] {
	const lines = readFileSync(join(folder, "results.json.txt"), "utf8").trim().split("\n");
	return lines.map((line) => JSON.parse(line));
}

function passesFermat(number: bigint): boolean {
	let power = 1n;
	for (const bit of (number - 1n).toString(2)) power = (power * power * (bit === "1" ? 3n : 1n)) % number;
	return power === 1n;
}
