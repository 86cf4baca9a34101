// The commands test and factor: their exit codes and output, and how they continue after an
// interruption.
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { type Outcome, runGimpsNode } from "../gimps-node.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";

let dataDir = "";

function gimpsNode(args: readonly string[], interruptAt?: RegExp): Promise<Outcome> {
	return runGimpsNode(args, { dataDir, interruptAt });
}

describe("the commands test and factor", () => {
	beforeAll(() => {
		dataDir = temporaryFolder();
	});

	it("prints a prime as a GIMPS JSON line", async () => {
		const { code, out, stderr } = await gimpsNode(["test", "4423"]);
		expect(code).toBe(0);
		expect(JSON.parse(out)).toMatchObject({ status: "P", exponent: 4423, worktype: "PRP-3" });
		expect(JSON.parse(out)).not.toHaveProperty("proof");
		expect(stderr).toContain("M4423 is prime, confirmed by a second run");
	});

	it("prints both residues of a composite number after a PRP test", async () => {
		const { code, out } = await gimpsNode(["test", "4409", "--type", "prp", "--json"]);
		expect(code).toBe(0);

		const result: { readonly res64: string; readonly res2048: string } = JSON.parse(out);
		expect(result).toMatchObject({
			status: "C",
			worktype: "PRP-3",
			"residue-type": 1,
			errors: { gerbicz: 0 },
			"error-code": "00000000",
		});
		expect(result.res2048).toHaveLength(512);
		expect(result.res2048.endsWith(result.res64)).toBe(true);
	});

	it("prints an interim residue without a result", async () => {
		const { out, stderr } = await gimpsNode(["test", "22679", "--iterations", "100", "--json"]);
		expect(JSON.parse(out)).toMatchObject({ exponent: 22679, iterations: 100, res64: "27F79B322B31FDA9" });
		expect(JSON.parse(out)).not.toHaveProperty("status");
		expect(stderr).toBe("");
	});

	it.each([
		["no", /^M61 is prime/],
		["True", /^$/],
	])("understands --json=%s", async (answer, expected) => {
		const { code, stderr } = await gimpsNode(["test", "61", `--json=${answer}`]);
		expect(code).toBe(0);
		expect(stderr).toMatch(expected);
	});

	it.each([
		[["test", "2"], "start at exponent 3"],
		[["test", "31", "--iterations", "30"], "use a smaller number"],
		[["test", "31", "--type", "fermat"], "must be ll or prp"],
		[["factor", "31", "--bits", "90"], "from 1 to 85"],
		[["factor", "1009", "--bits", "80"], "--bits: at most"],
		[["factor", "1009", "--b1", "1"], "from 2 to 100000000"],
		[["factor", "1009", "--b1", "100", "--bits", "20"], "pass only one of them"],
	])("refuses %j with one line and exit code 2", async (args, line) => {
		const { code, out, stderr } = await gimpsNode(args);
		expect(code).toBe(2);
		expect(out).toBe("");
		expect(stderr).toContain(line);
		expect(stderr.trimEnd().split("\n")).toHaveLength(1);
	});

	it.each([
		["1257787", [], "prp", false],
		["1257827", ["--type", "ll"], "ll", false],
		["1257829", ["--type", "prp", "--proof-power", "12"], "prp", true],
		// This one is interrupted long before its first residue.
		["1257853", ["--type", "prp", "--proof-power", "5"], "prp", true],
	])(
		"saves a test of %s %j when interrupted, and continues it without --type",
		async (exponent, type, kind, hasProof) => {
			const first = await gimpsNode(["test", exponent, ...type], /iteration \d/);
			expect(first.code).toBe(130);
			expect(first.out).toBe("");
			expect(first.stderr).toContain("the same command to resume");
			expect(await readdir(join(dataDir, "tests"))).toContain(`M${exponent}-${kind}.save`);

			const reached = Number(/iteration (\d+)/.exec(first.stderr)?.[1]);
			const second = await gimpsNode(["test", exponent], /iteration \d/);
			expect(Number(/resumes from iteration (\d+)/.exec(second.stderr)?.[1])).toBeGreaterThanOrEqual(reached);
			expect(second.stderr.includes("a proof of power")).toBe(hasProof);
		},
	);

	it("finds a factor, or prints that there is none", async () => {
		const found = await gimpsNode(["factor", "60000359", "--bits", "30"]);
		expect(found.code).toBe(0);
		expect(JSON.parse(found.out)).toMatchObject({
			status: "F",
			exponent: 60000359,
			worktype: "TF",
			factors: ["120000719"],
		});

		const skipped = await gimpsNode(["factor", "7"]);
		expect(skipped.stderr).toBe("M7: skipped factoring because a test is faster; use --bits to search anyway\n");
		expect((await gimpsNode(["factor", "1000003", "--bits", "30"])).stderr).toContain(
			"M1000003 has no factor below 2^30\n",
		);
		// All factors are larger than 2p.
		expect((await gimpsNode(["factor", "1000003", "--bits", "10"])).stderr).toBe("M1000003 has no factor below 2^20\n");

		const none = await gimpsNode(["--json", "factor", "13", "--bits", "20"]);
		expect(JSON.parse(none.out)).toMatchObject({ status: "NF", exponent: 13, rangecomplete: true });
		expect(none.stderr).toBe("");
	});

	it("looks for factors of numbers that are too large for a test", async () => {
		const found = await gimpsNode(["factor", "2147483629", "--bits", "42"]);
		expect(found.code).toBe(0);
		expect(JSON.parse(found.out)).toMatchObject({
			status: "F",
			exponent: 2147483629,
			worktype: "TF",
			factors: ["2692944470767"],
		});

		const none = await gimpsNode(["factor", "1000000007", "--bits", "50"]);
		expect(none.stderr).toContain("M1000000007 has no factor below 2^50\n");

		for (const args of [
			["factor", "1000000007", "--b1", "1000"],
			["test", "400000009"],
			["test", "1000000007", "--type", "prp"],
		]) {
			const refused = await gimpsNode(args);
			expect(refused.code).toBe(2);
			expect(refused.stderr).toMatch(/^gimps-node: .* exponents up to 400000000; .*\n$/);
		}
	});

	it("finds a factor by P-1, or prints that there is none within the bounds", async () => {
		const found = await gimpsNode(["factor", "67", "--b1", "2677"]);
		expect(found.code).toBe(0);
		expect(JSON.parse(found.out)).toMatchObject({
			status: "F",
			exponent: 67,
			worktype: "P-1",
			b1: 2677,
			factors: ["193707721"],
		});
		expect(found.stderr).toContain("found the factor 193707721");

		const none = await gimpsNode(["factor", "86243", "--b1", "200", "--json"]);
		expect(JSON.parse(none.out)).toMatchObject({ status: "NF", exponent: 86243, worktype: "P-1", b1: 200 });
		expect(none.stderr).toBe("");

		const both = await gimpsNode(["factor", "67", "--b1", "30", "--b2", "2677"]);
		expect(JSON.parse(both.out)).toMatchObject({ status: "F", b1: 30, b2: 2677, factors: ["193707721"] });

		const wrong = await gimpsNode(["factor", "67", "--b1", "30", "--b2", "20"]);
		expect(wrong.code).toBe(2);
		expect(wrong.stderr).toContain("B2 must be above B1");
	});

	it("saves P-1 when interrupted, exits with 130, and continues with the same command", async () => {
		const args = ["factor", "1257787", "--b1", "60000"];
		const first = await gimpsNode(args, /iteration \d/);
		expect(first.code).toBe(130);
		expect(first.out).toBe("");
		expect(await readdir(join(dataDir, "tests"))).toContain("M1257787-p-1-60000.save");

		const reached = Number(/iteration (\d+)/.exec(first.stderr)?.[1]);
		const second = await gimpsNode(args, /iteration \d/);
		expect(Number(/resumes from iteration (\d+)/.exec(second.stderr)?.[1])).toBeGreaterThanOrEqual(reached);
	});

	it("saves stage 2 of P-1 when interrupted, and continues it", { tags: "long" }, async () => {
		const args = ["factor", "1257787", "--b1", "100", "--b2", "3000000", "--memory", "64"];
		const first = await gimpsNode(args, /P-1 stage 2.*iteration [1-9]/);
		expect(first.code).toBe(130);
		expect(first.out).toBe("");
		expect(await readdir(join(dataDir, "tests"))).toContain("M1257787-p-1-100-3000000.save");

		const reached = Number(/.*iteration (\d+)/s.exec(first.stderr)?.[1]);
		const second = await gimpsNode(args, /iteration \d/);
		expect(second.stderr).toContain("stage 2");
		expect(Number(/resumes from iteration (\d+)/.exec(second.stderr)?.[1])).toBeGreaterThanOrEqual(reached);
	});
});
