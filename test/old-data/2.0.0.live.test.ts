// Members of 2.0.0 keep their keys, passwords, results and proofs, stay private, and ask GIMPS which proofs it has. Dan
// has uploaded three of his five proofs, and the server has a fourth from an interrupted upload. The relay Rita has all
// five, and Fay has borrowed one for an export.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { noteUploaded } from "../gimps/server-answers.ts";
import type { DaemonProcess } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { test } from "../helpers/test-with-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const IDS = { rita: 18_200, dan: 18_201, fay: 18_202 };
const NO_ROOM = "--workers 0 --proof-disk 0.000001";
const ROOM_FOR_THREE = "--proof-disk 0.000016135";

async function startMember(old: OldFolder, id: number, options: string): Promise<DaemonProcess> {
	const node = old.start(
		`join --id ${id} --port ${await freePorts()} --http 0 --forget-peers --nice 0 --prove-above 0 ${options}`,
	);
	await node.logged("node started");
	return node;
}

const storedExponents = (old: OldFolder): number[] =>
	old
		.find("gimps-data/*/proofs/*.proof")
		.map((file) => Number(/NUMBER=M(\d+)/.exec(old.read(file))![1]))
		.toSorted((a, b) => a - b);

test.for([
	["rita", "-j_U6ntr3qoSGnXrxQyHMmA01UuyptBigzADnJtmago", "9JfRRxlRLA_eLGPcovt9pLbA"],
	["dan", "dYT6ylhJfHou43URd6i7L2lxMxm9mO6rjKoLbPeCZRE", "4iW_yw1mui4Vu2bxoyu8DqIb"],
] as const)("%s keeps the key, the password and all results", async ([member, key, password], { bed, expect }) => {
	const old = new OldFolder(bed, `2.0.0/${member}`);
	const expected = new OldFolder(bed, "2.0.0").resultsIn("expected-results.txt") as Record<string, unknown>[];
	const facts = expected
		.filter((result) => result.member === "Dan")
		.map(({ exponent, status, timestamp }) => expect.objectContaining({ exponent, status, timestamp, member: "Dan" }));
	expect(facts).not.toEqual([]);
	expect(parseResults((await old.run("results --all")).stdout)).toEqual(expect.arrayContaining(facts));

	const node = await startMember(old, IDS[member], "--workers 0");
	const answer = await fetch(`${node.url}/state`, { headers: { authorization: `Basic ${btoa(`me:${password}`)}` } });
	expect(await answer.json()).toMatchObject({ key });
	expect(storedExponents(old)).toEqual([9_689, 9_697, 9_719, 9_721, 9_749]);
});

test("a member's folder does not start without a network key", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "2.0.0/rita");
	for (const file of old.find("gimps-data/invitation.*")) rmSync(join(old.path, file));

	const node = old.start(`--id ${IDS.rita} --port ${await freePorts()} --workers 0`);
	expect((await node.ended).code).toBe(1);
	expect(node.stdout + node.stderr).toContain("private");
});

test("a relay makes room only with proofs for which it has the server's answer", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "2.0.0/rita");
	noteUploaded(join(old.path, "gimps-data", `node-${IDS.rita}`), [9_689]);
	const rita = await startMember(old, IDS.rita, NO_ROOM);
	await expect.poll(() => storedExponents(old)).not.toContain(9_689);
	await rita.end("SIGTERM");
	expect(storedExponents(old)).toEqual([9_697, 9_719, 9_721, 9_749]);
});

test("a member keeps its own proofs until it has the server's answer", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "2.0.0/dan");
	await (await startMember(old, IDS.dan, NO_ROOM)).end("SIGTERM");
	expect(storedExponents(old)).toEqual([9_689, 9_697, 9_719, 9_721, 9_749]);
});

test("a borrowed proof gives way", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "2.0.0/fay");
	expect(storedExponents(old)).toEqual([9_749]);

	await startMember(old, IDS.fay, `--from 9767 --to 9781 --double-check 0 ${ROOM_FOR_THREE}`);
	await expect.poll(() => storedExponents(old)).toEqual([9_767, 9_769, 9_781]);
});

test("a member continues its test and its proof", { tags: "long" }, async ({ bed, expect }) => {
	const old = new OldFolder(bed, "2.0.0/dan");
	const dan = await startMember(old, IDS.dan, "--from 132059 --to 132059 --double-check 0");
	await dan.logged("range settled");

	await old.run("results --from 132059 --export new --user dan");
	expect(old.resultsIn("new/results.json.txt")).toMatchObject([
		{ res64: "00B1D93A0A5AF210", "shift-count": 5_696, proof: { md5: "5605b085157a15489550e2aa4f17dc90" } },
	]);
});

test("a work folder keeps its result, and continues its test and its proof", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "2.0.0-work");
	await old.run("work --exit-when-done --proof-power 2 --nice 0");
	expect(old.resultsIn("results.json.txt")).toMatchObject([
		{ res64: "797E6D157DFD5794", "shift-count": 3_704, proof: { md5: "0d9ba584acf375f9c461c53e9c7b6840" } },
		{ res64: "56050B5B17AB3DB5", "shift-count": 46_395, proof: { md5: "162be2258e4ca5fa93a13d5fcb2aed92" } },
		{ exponent: 9_719, res64: "04FBDB12D4E0B40D" },
	]);
	expect(old.find("proof/*.proof")).toHaveLength(2);
	expect(old.read("worktodo.txt")).toBe("# my own list\n");
});
