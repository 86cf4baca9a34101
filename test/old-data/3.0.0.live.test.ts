// Members of 3.0.0 keep their keys, options, results, proofs and half-done tests, and Dan's backup can be restored and
// continued. The relay Rita has Dan's five proofs, of which GIMPS has two.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { DaemonProcess } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { test } from "../helpers/test-with-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const IDS = { rita: 17_200, dan: 17_201 };
const PROOFS = [9_689, 9_697, 9_719, 9_721, 9_749];

async function startMember(old: OldFolder, member: string, options = ""): Promise<DaemonProcess> {
	const ports = `--id ${IDS[member]} --port ${await freePorts()} --http 0 --forget-peers`;
	const node = old.start(`join --data-dir ${member}/gimps-data ${ports} ${options}`.trim());
	await node.logged("node started");
	return node;
}

const storedExponents = (old: OldFolder, folder: string): number[] =>
	old
		.find(`${folder}/proofs/*.proof`)
		.map((file) => Number(/NUMBER=M(\d+)/.exec(old.read(file))![1]))
		.toSorted((a, b) => a - b);

async function expectDansResults(old: OldFolder, member: string): Promise<void> {
	const facts = (old.resultsIn("expected-results.txt") as Record<string, unknown>[])
		.filter((result) => result.member === "Dan")
		.map(({ exponent, status, timestamp }) => expect.objectContaining({ exponent, status, timestamp, member: "Dan" }));
	const listed = await old.run(`results --all --data-dir ${member}/gimps-data`);

	expect(facts).toHaveLength(8);
	expect(parseResults(listed.stdout)).toEqual(expect.arrayContaining(facts));
	expect(storedExponents(old, `${member}/gimps-data/*`)).toEqual(PROOFS);
}

test("a relay keeps its key, its options, the results, and the proofs that GIMPS lacks", async ({ bed }) => {
	const old = new OldFolder(bed, "3.0.0");
	await expectDansResults(old, "rita");

	const rita = await startMember(old, "rita", "--proof-disk 0.000001");
	const answer = await fetch(`${rita.url}/state`, {
		headers: { authorization: `Basic ${btoa("me:7VOzqYXzxWmU_hiPi1GK3LKp")}` },
	});
	expect(await answer.json()).toMatchObject({
		key: "GZRiOv4C9ElEBc8pOhTpJ0YqaNubuoMX3SOFHfOQh70",
		name: "Rita",
		search: { workers: 0 },
	});
	await expect.poll(() => storedExponents(old, "rita/gimps-data/*")).toEqual([9_719, 9_721, 9_749]);
});

test.for(["own folder", "backup"])("a member continues from its %s", { tags: "long" }, async (source, { bed }) => {
	const old = new OldFolder(bed, "3.0.0");
	if (source === "backup") {
		rmSync(join(old.path, "dan"), { recursive: true });
		await old.run("restore backup --data-dir dan/gimps-data");
	}
	await expectDansResults(old, "dan");

	// A backup of 3.0.0 has no options.
	const dan = await startMember(
		old,
		"dan",
		source === "backup" ? "--from 44501 --to 44501 --prove-above 0 --nice 0" : "",
	);
	await dan.logged("range settled");
	await old.run("results --from 44501 --export new --user dan --data-dir dan/gimps-data");
	expect(old.resultsIn("new/results.json.txt")).toMatchObject([
		{ res64: "B9FA0F7B6B06B4BB", "shift-count": 23_879, proof: { md5: "00beaf8ed927a6f067e90baf1d54094a" } },
	]);

	// The finished test's save is no loss.
	await old.run("backup backup --data-dir dan/gimps-data");
	expect(storedExponents(old, "backup")).toEqual([...PROOFS, 44_501]);
});

test("a paused work folder keeps its result, and continues its test and its proof", async ({ bed }) => {
	const old = new OldFolder(bed, "3.0.0-work");
	await old.run("resume");
	await old.run("work --exit-when-done --nice 0");

	expect(old.resultsIn("results.json.txt")).toMatchObject([
		{ res64: "797E6D157DFD5794", "shift-count": 4_892, proof: { md5: "0d9ba584acf375f9c461c53e9c7b6840" } },
		{ res64: "B9FA0F7B6B06B4BB", "shift-count": 39_925, proof: { md5: "5ae86fd0e62cf5ccdfe066eef22c3e20" } },
		{ exponent: 9_719, res64: "04FBDB12D4E0B40D" },
	]);
	expect(old.read("worktodo.txt")).toBe("# my own list\n");
});
