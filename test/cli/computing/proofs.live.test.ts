// The commands that make and check proofs: test, verify and certify.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeAll, describe, expect, it } from "vitest";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { CLI } from "../../helpers/daemon-process.ts";
import { diskSkipReason, SmallDisk } from "../../helpers/small-disk.ts";
import { certificateHash, littleEndian } from "../../engine/proof/reference-proof.ts";
import { powerResidue } from "../../engine/reference.ts";
import { ENVIRONMENT, type Outcome, runGimpsNode } from "../gimps-node.ts";
import { skipFor } from "../../helpers/skip.ts";

const F14 = fileURLToPath(new URL("../../engine/vectors/F14.proof", import.meta.url));
let dataDir = "";
const obstacle = diskSkipReason();

function gimpsNode(...args: readonly string[]): Promise<Outcome> {
	return runGimpsNode(args, { dataDir });
}

describe("proofs on the command line", () => {
	beforeAll(() => {
		dataDir = temporaryFolder();
	});

	it("a PRP test writes its proof; verify accepts it, and refuses it if a bit is wrong", async () => {
		const file = join(dataDir, "some", "M4409.proof");
		const test = await gimpsNode("test", "4409", "--type", "prp", "--proof-power", "4", "--proof", file);
		expect(test.code).toBe(0);
		expect(test.stderr).toContain(
			"a proof of power 4: 9.13 KiB on disk during the test, checked in 1/16 of the test's time",
		);

		const content = await readFile(file);
		const md5 = createHash("md5").update(content).digest("hex");
		const result: { readonly res64: string } = JSON.parse(test.out);
		expect(result).toMatchObject({
			status: "C",
			worktype: "PRP-3",
			proof: { version: 2, power: 4, hashsize: 64, md5 },
		});

		const good = await gimpsNode("verify", file);
		expect(good.code).toBe(0);
		expect(good.stderr).toContain("the proof of power 4 for M4409 is valid: composite");
		expect(JSON.parse(good.out)).toMatchObject({
			status: "C",
			exponent: 4409,
			verified: true,
			res64: result.res64,
			proof: { md5 },
		});

		content[content.length - 100] = (content.at(-100) ?? 0) ^ 4;
		await writeFile(file, content);

		const bad = await gimpsNode("verify", file);
		expect(bad.code).toBe(1);
		expect(bad.stderr).toContain("is invalid");
		expect(JSON.parse(bad.out)).toMatchObject({ exponent: 4409, verified: false });
		expect(JSON.parse(bad.out)).not.toHaveProperty("status");
	});

	it(
		"the power depends on the exponent and the disk space, and with power 0 there is no proof",
		{ tags: "long" },
		async () => {
			const byDefault = await gimpsNode("test", "9689", "--type", "prp");
			expect(JSON.parse(byDefault.out)).toMatchObject({ status: "P", proof: { power: 3 } });
			expect((await gimpsNode("verify", join(dataDir, "proof", "M9689-3.proof"))).stderr).toContain("a probable prime");

			const small = await gimpsNode("test", "9689", "--type", "prp", "--proof-disk", "0.00001");
			expect(small.stderr).toContain(
				"a proof of power 2 instead of 3, because only 10.5 KiB of disk space can be used",
			);
			expect(JSON.parse(small.out)).toMatchObject({ proof: { power: 2 } });

			const none = await gimpsNode("test", "4409", "--type", "prp", "--proof-power", "0");
			expect(none.stderr).toContain("M4409: no proof");
			expect(JSON.parse(none.out)).not.toHaveProperty("proof");
		},
	);

	it(
		"the power depends on the disk of the data folder, also if the folder does not exist yet",
		skipFor(obstacle),
		async () => {
			const disk = await SmallDisk.open(temporaryFolder(), 1_500);
			try {
				const [nsenter, ...args] = [...disk.program, process.execPath, CLI];
				// Each residue of this exponent fills one block of the disk.
				const test = ["test", "32467", "--type", "prp", "--proof-power", "9", "--data-dir", join(disk.folder, "new")];
				const { status, stderr } = spawnSync(nsenter, [...args, ...test], { encoding: "utf8", env: ENVIRONMENT });
				expect(stderr).toMatch(/a proof of power 8 instead of 9, because only 1\.2\d MiB of disk space can be used/);
				expect(status).toBe(0);
			} finally {
				await disk.close();
			}
		},
	);

	it("--proof can be a folder, which is not created for a test without a proof", async () => {
		for (const folder of [dataDir, `${join(dataDir, "new")}/`]) {
			const made = await gimpsNode("test", "4409", "--type", "prp", "--proof-power", "2", "--proof", folder);
			expect(JSON.parse(made.out)).toMatchObject({ proof: { power: 2 } });
			expect(existsSync(join(folder, "M4409-2.proof"))).toBe(true);
		}
		expect((await gimpsNode("test", "4409", "--proof", dataDir)).code).toBe(0);

		const unused = join(dataDir, "unused");
		expect((await gimpsNode("test", "4409", "--proof", `${unused}/`)).code).toBe(0);
		expect(existsSync(unused)).toBe(false);
	});

	it(
		"verify accepts a proof of mprime, and prints one line for a file that is not a proof",
		{ tags: "long" },
		async () => {
			const good = await gimpsNode("verify", F14, "--json");
			expect(good.code).toBe(0);
			expect(good.stderr).toBe("");
			expect(JSON.parse(good.out)).toMatchObject({
				exponent: 16384,
				verified: true,
				"residue-type": 5,
				proof: { power: 5 },
			});

			const path = join(dataDir, "strange.proof");
			await writeFile(path, "PRP PROOF\nVERSION=2\nHASHSIZE=64\nPOWER=60\nNUMBER=M9999999999\n");

			const bad = await gimpsNode("verify", path);
			expect(bad.code).toBe(1);
			expect(bad.out).toBe("");
			expect(bad.stderr).toBe(`gimps-node: ${path}: its POWER is not between 1 and 16\n`);
		},
	);

	it("certify prints the hash of the last residue", async () => {
		const start = join(dataDir, "start");
		await writeFile(start, littleEndian(12_345n, 160));

		const { code, out } = await gimpsNode(
			"certify",
			"1279",
			"--squarings",
			"500",
			"--start",
			start,
			"--aid",
			"ab".repeat(16),
		);
		const sha3 = certificateHash(littleEndian(powerResidue(1_279, 500, 12_345n), 160));
		expect(code).toBe(0);
		expect(JSON.parse(out)).toMatchObject({
			exponent: 1279,
			worktype: "Cert",
			"sha3-hash": sha3,
			aid: "AB".repeat(16),
		});

		const none = await gimpsNode("certify", "1279", "--squarings", "500", "--start", join(dataDir, "none"));
		expect(none.code).toBe(1);
		expect(none.out).toBe("");
		expect(none.stderr.trimEnd().split("\n")).toHaveLength(1);
	});

	it("says that a Lucas-Lehmer test writes no proof, but only if one was asked for", async () => {
		const asked = await gimpsNode("test", "127", "--proof", join(dataDir, "M127.proof"));
		expect(asked).toMatchObject({ code: 0, stderr: expect.stringContaining("--proof is ignored") });
		expect((await gimpsNode("test", "127")).stderr).not.toContain("ignored");
	});

	it.each([
		[["test", "4409", "--proof-power", "3"], "only a complete test with --type prp"],
		[["test", "127", "--type", "prp", "--proof-power", "9"], "at most 5 for exponent 127"],
		[["test", "4409", "--type", "prp", "--proof-power", "13"], "from 0 to 12"],
		[["test", "4409", "--type", "prp", "--proof-disk", "much"], "must be a number of GiB"],
		[["certify", "1279"], "pass both --squarings and --start"],
		[["certify", "1279", "--squarings", "0", "--start", "x"], "from 1 to"],
	])("refuses %j with one line and exit code 2", async (args, line) => {
		const { code, out, stderr } = await gimpsNode(...args);
		expect(code).toBe(2);
		expect(out).toBe("");
		expect(stderr).toContain(line);
		expect(stderr.trimEnd().split("\n")).toHaveLength(1);
	});
});
