// What a user reads when a card or its driver is in trouble, and which faults of a card are repaired.
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect } from "vitest";
import { CLI } from "../../helpers/daemon-process.ts";
import { skipIf } from "../../helpers/skip.ts";
import type { TestBed } from "../../helpers/test-bed.ts";
import { test } from "../../helpers/test-with-bed.ts";
import { NEEDS_POCL, POCL, stubDriver } from "./drivers.ts";

const TEST = ["test", "756839", "--iterations", "600"];

async function run(bed: TestBed, args: string[], env: Record<string, string> = {}) {
	const command = bed.run(args, { env: { ...env, GIMPS_NODE_DATA_DIR: bed.folder() } });
	const { code } = await command.ended;
	return { code, stdout: command.stdout, stderr: command.stderr };
}

describe("choosing a card", NEEDS_POCL, () => {
	const cards = () => stubDriver({ STUB_CARDS: "Built-in,1,0,0 Big,1,10,0 Big,2,10,1 Small,2,11,1" });

	test("the list has each card once, with its usable driver, and says why one is unusable", async ({ bed }) => {
		const { code, stdout } = await run(bed, ["bench", "--gpu", "list"], cards());

		expect(code).toBe(0);
		expect(stdout.trimEnd().split("\n")).toEqual([
			expect.stringMatching(/^card 0 \(Built-in\) at 0000:00:00.0, driver 1.0, has no doubles: .*RUSTICL_FEATURES/),
			"card 1 (Big) at 0000:0a:00.0, driver 2.0, is usable",
			"card 2 (Small) at 0000:0b:00.0, driver 2.0, is usable",
		]);
	});

	// These cards cannot be opened, so the message shows which one was chosen.
	test.for([
		[["test", "756839", "--gpu"], "card 1 (Big) cannot be opened"],
		[["test", "--gpu", "756839"], "card 1 (Big) cannot be opened"],
		[["verify", "--gpu", "M756839-6.proof"], "card 1 (Big) cannot be opened"],
		[["bench", "--gpu", "2"], "card 2 (Small) cannot be opened"],
		[["torture", "--gpu", "0B:00.0"], "card 2 (Small) cannot be opened"],
		[["certify", "756839", "--squarings", "9", "--start", "x", "--gpu", "0"], "card 0 (Built-in) has no doubles"],
		[["test", "756839", "--gpu", "3"], "there is no card 3"],
	] as const)("%j: %s", async ([args, message], { bed }) => {
		const { code, stderr } = await run(bed, [...args], cards());
		expect([code, stderr]).toEqual([1, expect.stringContaining(message)]);
	});

	test("a driver on the processor is used only by its number", async ({ bed }) => {
		const { code, stderr } = await run(bed, [...TEST, "--gpu"], POCL);
		expect([code, stderr]).toEqual([1, expect.stringMatching(/^gimps-node: no graphics card .* only with --gpu 0\n$/)]);
	});

	test("without --gpu, the library is never loaded", async ({ bed }) => {
		const env = stubDriver({ STUB_FAULT: "abort-on-load" });
		for (const args of [TEST, ["bench", "--exponents", "756839"]]) {
			expect(await run(bed, args, env)).toMatchObject({ code: 0, stderr: expect.not.stringMatching(/died|card/) });
		}
	});

	test("a small exponent runs on the processor, with one line even under --json", async ({ bed }) => {
		const { stdout, stderr } = await run(bed, ["test", "11213", "--gpu", "0", "--json"], POCL);

		expect(JSON.parse(stdout).status).toBe("P");
		expect(stderr).toMatch(/^card 0 .* takes no exponents below 552960: M11213 runs on the processor\n$/);
	});
});

describe("each trouble gets one line with its remedy", NEEDS_POCL, () => {
	async function expectLine(bed: TestBed, env: Record<string, string>, line: RegExp): Promise<void> {
		const { code, stdout, stderr } = await run(bed, [...TEST, "--gpu", "0", "--json"], env);
		// PoCL's compiler counts its errors on stderr, but --json hides what a compute process prints.
		expect({ code, stdout, lines: stderr.trimEnd().split("\n") }).toEqual({
			code: 1,
			stdout: "",
			lines: [expect.stringMatching(line)],
		});
	}

	test("no library", async ({ bed }) => {
		const folder = bed.folder();
		writeFileSync(join(folder, "libOpenCL.so.1"), "");
		await expectLine(bed, { LD_LIBRARY_PATH: folder }, /cannot load the OpenCL library .*: install/);
	});

	test("no platform", ({ bed }) => expectLine(bed, { OCL_ICD_VENDORS: bed.folder() }, /no driver .*nvidia\.icd/));

	test.for([
		["closed", /card 0 .* cannot be opened .*groups render and video/],
		["full", /card 0 .* has too little free memory .*end other programs/],
		["compiler", /card 0 .* cannot compile the kernels \(.*error.*\): update its driver/],
		["wrong", /card 0 .* has failed the self-test with 40960 words: update its driver/],
		["vanish", /card 0 .* has stopped working \(error -5 .*reload its driver/],
		["crash", /died 5 times, SIGABRT: update or reload the driver of card 0/],
		["abort-on-load", /died 5 times, SIGABRT: update or reload the driver of the graphics card/],
	] as const)("%s", ([fault, line], { bed }) => expectLine(bed, stubDriver({ STUB_FAULT: fault, STUB_AT: "7" }), line));

	test("no access to the device file", skipIf(process.getuid?.() !== 0, "needs root"), async ({ bed }) => {
		const folder = bed.folder();
		chmodSync(folder, 0o755);
		// In its own /dev, and without root's right to open any file, the command finds a card that is someone else's.
		const script = `touch ${folder}/null && mount --bind /dev/null ${folder}/null && mount -t tmpfs none /dev &&
			touch /dev/null && mount --bind ${folder}/null /dev/null && install -m 660 -o 1 -g 1 /dev/null /dev/kfd &&
			exec setpriv --bounding-set=-dac_override,-dac_read_search "$@"`;
		const command = bed.run(["bench", "--gpu", "list"], {
			program: ["unshare", "--mount", "sh", "-c", script, "sh", process.execPath, CLI],
			env: { OCL_ICD_VENDORS: bed.folder() },
		});

		expect((await command.ended).code).toBe(1);
		expect(command.stderr).toMatch(/^gimps-node: this user has no access to \/dev\/kfd: add .* render and video.*\n$/);
	});
});

describe.each(["prp", "ll"])("a flipped bit in a test of type %s", NEEDS_POCL, (type) => {
	const args = [...TEST, "--type", type];
	let expected: Promise<string> | undefined;
	const residueOfProcessor = (bed: TestBed) =>
		(expected ??= run(bed, args).then(({ stdout }) => JSON.parse(stdout).res64));

	test.for(["none", "residue", "tables", "mailboxes", "matrix"])("in: %s", async (fault, { bed }) => {
		const { stdout, stderr } = await run(
			bed,
			[...args, "--gpu", "0"],
			stubDriver({ STUB_FAULT: fault, STUB_AT: "12" }),
		);

		expect(JSON.parse(stdout).res64).toBe(await residueOfProcessor(bed));
		// On one thread, a sender overwrites its mailbox before anyone reads it. Only Lucas-Lehmer's checksum notices that.
		const isHarmless = fault === "none" || (fault === "mailboxes" && type === "prp");
		expect(stderr.match(/rolling back/g)?.length ?? 0).toBe(isHarmless ? 0 : 1);
		expect(stderr).not.toContain("on the processor");
	});

	test("that keeps returning ends the test, and names the card", async ({ bed }) => {
		const env = stubDriver({ STUB_FAULT: "matrix", STUB_REPEAT: "1" });
		const { code, stdout, stderr } = await run(bed, [...args, "--gpu", "0"], env);

		expect([code, stdout]).toEqual([1, ""]);
		expect(stderr.match(/rolling back to .*/g)).toEqual([
			"rolling back to 0 with opencl, length 40960",
			"rolling back to 0 with opencl, length 45056",
		]);
		expect(stderr).toMatch(/3 errors in a row: card 0 .* does not compute reliably/);
	});
});
