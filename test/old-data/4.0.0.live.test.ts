// Members of 4.0.0 keep their keys, options, results, proofs and half-done tests. Dan's backup can be continued and
// restored, and the processor finishes a test that a card has saved.
import { readFileSync, rmSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { freePorts } from "../helpers/ports.ts";
import { test } from "../helpers/test-with-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const DAN = "dan/gimps-data";
/** A row of discarded.txt covers only older files, and a checkout loses their times. */
const BACKED_UP_AT = 1_799_526_500;

function backdate(old: OldFolder): OldFolder {
	for (const file of old.find("backup/**")) utimesSync(join(old.path, file), BACKED_UP_AT, BACKED_UP_AT);
	return old;
}

async function expectDansResults(old: OldFolder, dataDir: string): Promise<void> {
	const facts = (old.resultsIn("expected-results.txt") as Record<string, unknown>[])
		.filter((result) => result.member === "Dan")
		.map(({ exponent, status, timestamp }) => expect.objectContaining({ exponent, status, timestamp, member: "Dan" }));
	const listed = await old.run(`results --all --data-dir ${dataDir}`);

	expect(facts).toHaveLength(4);
	expect(parseResults(listed.stdout)).toEqual(expect.arrayContaining(facts));
	expect(old.find(`${dataDir}/*/proofs/*.proof`)).toHaveLength(4);
}

test("a relay keeps the results and proofs of another member", async ({ bed }) => {
	await expectDansResults(new OldFolder(bed, "4.0.0"), "rita/gimps-data");
});

test("the first backup after the upgrade reports no loss, and drops only what was discarded", async ({ bed }) => {
	const old = backdate(new OldFolder(bed, "4.0.0"));
	await old.run(`backup backup --data-dir ${DAN}`);

	expect(old.find("backup/tests/*/*.residue")).toHaveLength(1);
	expect(old.find("backup/proofs/*.proof")).toHaveLength(4);
});

test.for([
	["own folder", "5ae86fd0e62cf5ccdfe066eef22c3e20"],
	["backup", "00beaf8ed927a6f067e90baf1d54094a"],
])("a member continues from its %s, with its stored options", async ([source, md5], { bed }) => {
	const old = backdate(new OldFolder(bed, "4.0.0"));
	if (source === "backup") {
		rmSync(join(old.path, DAN), { recursive: true });
		await old.run(`restore backup --data-dir ${DAN}`);
	}
	await expectDansResults(old, DAN);

	const place = `--data-dir ${DAN} --id 16201 --port ${await freePorts()} --http 0 --forget-peers`;
	await old.start(`join ${place} --throttle 100 --no-pause-while`).logged("range settled");
	await old.run(`results --from 44501 --export new --user dan --data-dir ${DAN}`);
	expect(old.resultsIn("new/results.json.txt")).toMatchObject([
		{ res64: "B9FA0F7B6B06B4BB", "shift-count": 35_588, proof: { md5 } },
	]);
});

test("results keep the version that computed them", async ({ bed }) => {
	const { stdout } = await new OldFolder(bed, "4.0.0").run("results --data-dir alone/gimps-data");
	const versions = stdout
		.trim()
		.split("\n")
		.map((line) => JSON.parse(line).program.version);
	expect(versions).toEqual(["", "", "", "4.0.0", "4.0.0", "4.0.0", "4.0.0"]);
});

test("a work folder announces the prime whose alert had failed", async ({ bed }) => {
	const old = new OldFolder(bed, "4.0.0-work");
	bed.run(["work", "--on-prime", "echo $GIMPS_EXPONENT >primes.txt"], {
		cwd: join(old.path, "sent"),
		env: { GIMPS_TEST_TIMER_SCALE: "0.1" },
	});
	await expect.poll(() => readFileSync(join(old.path, "sent/primes.txt"), "utf8")).toBe("160000103\n");
});

test("the processor finishes a card's save", async ({ bed }) => {
	const { stdout } = await new OldFolder(bed, "4.0.0-card").run("test 552971 --nice 0 --json");
	expect(JSON.parse(stdout)).toMatchObject({
		res64: "CA6D1A26792662E5",
		"shift-count": 134_176,
		errors: { gerbicz: 0 },
	});
});
