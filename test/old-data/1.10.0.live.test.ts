// Members of 1.10.0 keep their results, proofs, receipts and times. The relay Rita has five of Dan's seven proofs, and
// has withdrawn two receipts. Pia and Ida are killed latecomers. 1.10.0-upgraded also has primes from 1.9.0.
import type { DaemonProcess } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { test } from "../helpers/test-with-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const CLUB = "--network-key club.key --forget-peers";
const RITA = `--data-dir rita --id 21200 --name Rita ${CLUB}`;
const RELAY = `${RITA} --from 9689 --to 9800 --workers 0`;
const DAN = `--data-dir dan --id 21201 --name Dan ${CLUB} --from 9689 --to 9800`;
const RITAS_PROOFS = "rita/node-21200/proofs";
const PROOF_BYTES = 4_950;

const roomFor = (proofs: number): string => `--proof-disk ${(((proofs + 0.5) * PROOF_BYTES) / 2 ** 30).toFixed(9)}`;

const get = async (node: DaemonProcess, path: string) => (await node.fetch(path)).json();

async function startNode(old: OldFolder, line: string): Promise<DaemonProcess & { readonly port: number }> {
	const port = await freePorts();
	const node = old.start(`${line} --http 0 --nice 0 --port ${port}`);
	await node.logged("node started");
	return Object.assign(node, { port });
}

test("a relay keeps its results, its proofs, the time of its prime and its members' last contacts", async ({
	bed,
	expect,
}) => {
	const old = new OldFolder(bed, "1.10.0");
	const { stdout } = await old.run("results --data-dir rita --node 21200 --all");
	expect(parseResults(stdout)).toMatchObject(old.resultsIn("expected-results.txt"));

	const rita = await startNode(old, RELAY);
	const lastContacts = async () => {
		const members = (await rita.state()).club?.members.filter(({ is_own }) => !is_own) ?? [];
		return Object.fromEntries(members.map(({ name, last_contact }) => [name, last_contact]));
	};
	await expect.poll(lastContacts).toEqual({ Dan: 1_799_064_003, Ida: 1_799_064_149, Pia: 1_799_064_151 });
	expect(await get(rita, "/finds")).toMatchObject({ restored: [{ exponent: 9689, agreed: 1_799_063_994.111 }] });
	expect(old.find(`${RITAS_PROOFS}/*.proof`)).toHaveLength(6);
});

test("a withdrawn receipt stays withdrawn", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.10.0");
	await (await startNode(old, DAN)).logged("range settled");

	const { stderr } = await old.run("leave --data-dir dan");
	const warnings = stderr.match(/warning.*/g)!.join();
	expect(new Set(warnings.match(/M\d+/g))).toEqual(new Set(["M9697", "M9781", "M9787"]));
});

test("a member's proofs stay when the limit is lowered", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.10.0");
	const before = old.find(`${RITAS_PROOFS}/*.proof`);

	const rita = await startNode(old, `${RITA} --from 9803 --to 9803 --prove-above 0 ${roomFor(3)}`);
	await rita.logged("range settled");
	expect(old.find(`${RITAS_PROOFS}/*.proof`)).toEqual(expect.arrayContaining(before));
	await old.run(`verify --nice 0 ${RITAS_PROOFS}/primes/M9689.proof`);
});

test("primes keep their times, and those of release 1.9.0 get none", async ({ bed, expect }) => {
	const node = await startNode(new OldFolder(bed, "1.10.0-upgraded"), "--id 21200 --workers 0 --forget-peers");

	const { restored } = await get(node, "/finds");
	expect(restored.map(({ exponent, agreed }) => [exponent, agreed])).toEqual([
		[3, null],
		[5, null],
		[7, null],
		[13, 1_799_063_977.309],
		[17, 1_799_063_981.646],
	]);

	const hopsOfDated = async () =>
		(await get(node, "/nodes/finds")).filter(({ found }) => found).map(({ exponent, hops }) => [exponent, hops.length]);
	await expect.poll(hopsOfDated).toEqual([
		[13, 2],
		[17, 1],
	]);
});

test("a work folder that was leaving finishes its test, and starts no other", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.10.0-work");
	const { stdout } = await old.run("work --nice 0");
	expect(parseResults(stdout)).toMatchObject([{ exponent: 132_059, res64: "C21AF3A480E6D2B8", "shift-count": 2_010 }]);
	expect(old.read("worktodo.txt")).toBe("# my own list\nTest=9697,99,1\n");
});

test("a test at one of the new transform lengths continues", async ({ bed, expect }) => {
	const { stdout } = await new OldFolder(bed, "1.10.0-plans").run("test 1750009 --iterations 4000 --nice 0 --json");
	expect(JSON.parse(stdout)).toMatchObject({ res64: "6775C17BF8421F53", "shift-count": 436_958 });
});
