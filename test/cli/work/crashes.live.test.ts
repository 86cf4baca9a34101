// `work` with lines of every kind, while it is killed and its disk fills up at random moments: each
// line gets exactly one result.
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, it } from "vitest";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { CLI } from "../../helpers/daemon-process.ts";
import { diskSkipReason, SmallDisk } from "../../helpers/small-disk.ts";
import { certificateHash, littleEndian } from "../../engine/proof/reference-proof.ts";
import { powerResidue, seeded } from "../../engine/reference.ts";
import { SEED } from "../../helpers/seed.ts";
import { skipFor } from "../../helpers/skip.ts";

/**
 * Lines that search for factors before their test name a Mersenne prime, so that no factor ends the
 * test early.
 */
const LINES = [
	...[4423, 9689, 9941, 11213].map((p) => `Test=${p},20,0`),
	...[4253, 4409, 4423, 4253].map((p) => `DoubleCheck=N/A,${p}`),
	...[2203, 2281, 3217].map((p) => `PRP=1,2,${p},-1,10,1`),
	"PRP=1,2,4409,-1",
	...[4423, 9689].map((p) => `PRPDC=1,2,${p},-1`),
	"Factor=60000359,26,30",
	"Factor=60000359,44,45",
	"Cert=N/A,1,2,44497,-1,700",
	"Pfactor=1,2,2203,-1,40,2",
	"Pminus1=1,2,67,-1,2677,2677",
	"Pminus1=1,2,86243,-1,3000,0",
];
const CERT_START_VALUE = 7n ** 9_999n;
/** Enough for the saves and proofs of all lines. */
const DISK_KIB = 2_048;

interface Faults {
	readonly kills: number;
	/** How many times the disk is filled, for two seconds each. */
	readonly fills: number;
}

async function workWithFaults({ kills, fills }: Faults): Promise<void> {
	const seed = SEED;
	const random = seeded(seed);
	const message = `seed ${seed}, ${kills} kills, ${fills} full disks`;

	const folder = temporaryFolder();
	const disk = fills === 0 ? undefined : await SmallDisk.open(folder, DISK_KIB);
	const outside = temporaryFolder();
	const copy = join(outside, "result");
	const files = {
		"worktodo.txt": Buffer.from(`; kept\n${LINES.slice(0, 12).join("\n")}\n`),
		"worktodo.add": Buffer.from(LINES.slice(12).join("\n")),
		"M44497.cert": littleEndian(CERT_START_VALUE, 5_563),
	};
	const [program, ...args] = [...(disk?.program ?? []), process.execPath] as [string, ...string[]];

	try {
		for (const [name, content] of Object.entries(files)) {
			await writeFile(join(outside, name), content);
			// The small disk is mounted only in its own namespace, so a process in there must copy the
			// file.
			const copied = spawn(program, [
				...args,
				"-e",
				"fs.copyFileSync(process.argv[1], process.argv[2])",
				join(outside, name),
				join(folder, name),
			]);
			expect(await new Promise((resolve) => copied.on("close", resolve))).toBe(0);
		}
		for (let [killsLeft, fillsLeft, code] = [kills, fills, 1 as number | null]; code !== 0;) {
			const child = spawn(
				program,
				[...args, CLI, "work", "--exit-when-done", "--workers", "2", "--nice", "0", "--dir", folder],
				{
					stdio: ["ignore", "ignore", "pipe"],
				},
			);
			let stderr = "";
			child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));

			const ended = new Promise<number | null>((resolve) => child.on("close", resolve));
			if (fillsLeft > 0 && killsLeft % 4 === 0) {
				fillsLeft--;
				await Promise.race([sleep(300 + random() * 2_500), ended]);
				disk?.fill();
				await Promise.race([sleep(2_000), ended]);
				if (random() < 0.5) child.kill("SIGKILL");
				disk?.empty();
			}

			if (killsLeft > 0) {
				killsLeft--;
				// The kill may come during start-up or during the work.
				await Promise.race([sleep(150 + random() * 900), ended]);
				child.kill("SIGKILL");
			}

			code = await ended;
			if (killsLeft === 0 && code !== 0 && code !== null) expect(stderr, message).toContain("ENOSPC");
		}
		if (disk === undefined) {
			await checkResults(folder, message);
		} else {
			disk.copyTo(copy);
			await checkResults(copy, message);
		}
	} finally {
		await disk?.close();
	}
}

async function checkResults(folder: string, message: string): Promise<void> {
	expect(await readFile(join(folder, "worktodo.txt"), "utf8"), message).toBe("; kept\n");

	const lines = (await readFile(join(folder, "results.json.txt"), "utf8")).trimEnd().split("\n");
	const found = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
	const resultsOf = (...types: string[]): string[] =>
		found
			.filter(({ worktype }) => types.includes(String(worktype)))
			.map(({ worktype, exponent }) => `${String(worktype)} ${String(exponent)}`)
			.toSorted();

	const tests = LINES.filter((line) => /^(Test|Double|PRP)/.test(line));
	expect(resultsOf("LL", "PRP-3"), message).toEqual(
		tests
			.map((line) => `${line.startsWith("PRP") ? "PRP-3" : "LL"} ${/^\w+=(?:N\/A,)?(?:1,2,)?(\d+)/.exec(line)?.[1]}`)
			.toSorted(),
	);
	expect(resultsOf("P-1"), message).toEqual(["P-1 2203", "P-1 67", "P-1 86243"]);

	const hash = certificateHash(littleEndian(powerResidue(44_497, 700, CERT_START_VALUE), 5_563));
	expect(found.filter(({ worktype }) => worktype === "Cert")).toEqual([
		expect.objectContaining({ exponent: 44497, "sha3-hash": hash }),
	]);

	const trialRanges = found
		.filter(({ worktype }) => worktype === "TF")
		.map(({ exponent, bitlo }) => `${String(exponent)} from ${String(bitlo)}`);
	expect(new Set(trialRanges).size, message).toBe(trialRanges.length);
	expect(trialRanges, message).toEqual(
		expect.arrayContaining(["60000359 from 26", "60000359 from 44", "4423 from 20", "2203 from 10"]),
	);

	for (const { proof, exponent } of found) {
		if (proof === undefined) continue;
		const { power, md5 } = proof as { readonly power: number; readonly md5: string };
		const file = await readFile(join(folder, "proof", `${String(exponent)}-${power}.proof`));
		expect(createHash("md5").update(file).digest("hex"), message).toBe(md5);
	}

	// A test that began on a full disk has no proof, so the folder for proofs may be missing.
	const names = (await readdir(folder)).filter((name) => name !== "proof");
	expect(names.toSorted(), message).toEqual(["gimps-data", "results.json.txt", "worktodo.txt"]);
	expect(
		(await readdir(join(folder, "proof")).catch((): string[] => [])).filter((name) => !name.endsWith(".proof")),
		message,
	).toEqual([]);
	console.log(message);
}

it("neither loses nor duplicates a result, whenever it is killed", { timeout: 300_000 }, () =>
	workWithFaults({ kills: 3, fills: 0 }),
);

const obstacle = diskSkipReason();
it(
	"neither loses nor duplicates a result with twelve kills and three full disks",
	{ ...skipFor(obstacle), timeout: 600_000, tags: ["long"] },
	() => workWithFaults({ kills: 12, fills: 3 }),
);
