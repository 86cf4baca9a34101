// What a user reads when a card or its driver is in trouble, and which faults of a card are repaired.
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect } from "vitest";
import { CLI } from "../../helpers/daemon-process.ts";
import { skipIf } from "../../helpers/skip.ts";
import type { TestBed } from "../../helpers/test-bed.ts";
import { test } from "../../helpers/test-with-bed.ts";
import { FIRST, FIXED_POINT_EXPONENT, NEEDS_POCL, POCL, stubDriver } from "./drivers.ts";

const TEST = ["test", String(FIRST), "--iterations", "600"];

async function run(bed: TestBed, args: string[], env: Record<string, string> = {}) {
	const command = bed.run(args, { env: { ...env, GIMPS_NODE_DATA_DIR: bed.folder() } });
	const { code } = await command.ended;
	return { code, stdout: command.stdout, stderr: command.stderr };
}

describe("choosing a card", NEEDS_POCL, () => {
	const cards = (list = "Built-in,1,0,0 Big,1,10,0 Big,2,10,1 gfx1030,2,11,1") => stubDriver({ STUB_CARDS: list });

	test("the list has each card once, with its better driver and its range, and integrated ones last", async ({
		bed,
	}) => {
		const { code, stdout, stderr } = await run(bed, ["bench", "--gpu", "list"], cards());

		expect([code, stderr]).toEqual([0, ""]);
		expect(stdout.trimEnd().split("\n")).toEqual([
			"card 0 (Big) at 0000:0a:00.0, 60 units, 16 GiB, driver 2.0, up to M400000000",
			expect.stringMatching(/^card 1 \(Radeon, gfx1030\) at 0000:0b:00.0, .* up to M167\d{6}$/),
			"card 2 (Built-in) at 0000:00:00.0, 60 units, 16 GiB, integrated, driver 1.0, up to M400000000",
		]);
	});

	test("integrated graphics are taken if there is no other card", async ({ bed }) => {
		const { stderr } = await run(bed, [...TEST, "--gpu"], cards("Built-in,1,0,0"));
		expect(stderr).toContain("card 0 (Built-in) cannot be opened");
	});

	test.for([
		["Big,1,10,1", {}, /no card 1: .*"rusticl" offers no device: set RUSTICL_ENABLE/],
		["Big,1,10,1", { RUSTICL_ENABLE: "iris" }, /no card 1: .*"rusticl" offers no device: check that it supports/],
		["Big,2,10,1", {}, /no card 1: .*"Stub" offers no device: check that it supports/],
	] as const)(
		"beside %s, a missing card is blamed on the driver without devices",
		async ([list, env, line], { bed }) => {
			const { stderr } = await run(bed, [...TEST, "--gpu", "1"], { ...cards(list), ...env });
			expect(stderr).toMatch(line);
		},
	);

	// These cards cannot be opened, so the message shows which one was chosen.
	test.for([
		[["test", "756839", "--gpu"], "card 0 (Big) cannot be opened"],
		[["test", "--gpu", "756839"], "card 0 (Big) cannot be opened"],
		[["verify", "--gpu", "M756839-6.proof"], "card 0 (Big) cannot be opened"],
		[["bench", "--gpu", "all"], "card 0 (Big) cannot be opened"],
		[["torture", "--gpu", "0B:00.0"], "card 1 (Radeon, gfx1030) cannot be opened"],
		[["certify", "756839", "--squarings", "9", "--start", "x", "--gpu", "2"], "card 2 (Built-in) cannot be opened"],
		[["test", "756839", "--gpu", "2", "--kernel", "opencl-doubles"], "card 2 (Built-in) has no doubles"],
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

// On a busy machine, PoCL compiles fixed point for minutes.
describe("choosing a number format", { ...NEEDS_POCL, timeout: 900_000 }, () => {
	const args = ["test", String(FIXED_POINT_EXPONENT), "--iterations", "100"];

	test.for([
		["--kernel", "none", ["--kernel", "opencl-fixed"], /using card 0 .* with opencl-fixed/],
		["a lack of doubles", "no-doubles", [], /using card 0 .* with opencl-fixed/],
		[
			"a compiler's failure",
			"doubles-compiler",
			[],
			/now uses opencl-fixed, because with opencl-doubles it cannot compile/,
		],
	] as const)("%s leads to fixed point", async ([, fault, options, line], { bed }) => {
		const expected = JSON.parse((await run(bed, args)).stdout);
		const { stdout, stderr } = await run(bed, [...args, "--gpu", "0", ...options], stubDriver({ STUB_FAULT: fault }));

		expect(JSON.parse(stdout)).toMatchObject({ res64: expected.res64, "fft-length": 36 * 1024 });
		expect(stderr).toMatch(line);
		expect(stderr.includes("now uses")).toBe(fault === "doubles-compiler");
	});

	test("a failed self-test leads to the other format, and bench names it", async ({ bed }) => {
		const bench = ["bench", "--gpu", "0", "--exponents", String(FIXED_POINT_EXPONENT)];
		const { stdout, stderr } = await run(bed, bench, stubDriver({ STUB_FAULT: "doubles-wrong" }));

		expect(stdout).toMatch(/ 36K +opencl-fixed /);
		expect(stderr).toMatch(/now uses opencl-fixed, because with opencl-doubles it has failed the self-test/);
	});

	test.for([args, ["bench"], ["torture"], ["run", "--port", "1"], ["work"]])(
		"%s refuses a card's kernel without a card",
		async (command, { bed }) => {
			const { code, stdout, stderr } = await run(bed, [...command, "--kernel", "opencl-fixed"]);
			expect([code, stdout + stderr]).toEqual([2, expect.stringContaining("--kernel opencl-fixed needs --gpu")]);
		},
	);
});

describe("each trouble gets one line with its remedy", NEEDS_POCL, () => {
	async function expectLine(bed: TestBed, env: Record<string, string>, line: RegExp): Promise<void> {
		const { code, stdout, stderr } = await run(
			bed,
			[...TEST, "--gpu", "0", "--kernel", "opencl-doubles", "--json"],
			env,
		);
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
		["list", /has failed \(error -6 in clGetDeviceIDs\): add .* render and video.*does not support the card/],
		["queue", /card 0 .* cannot be opened \(error -6 .* render and video.*does not support the card/],
		["full", /card 0 .* has too little free memory .*end other programs/],
		["compiler", /card 0 .* cannot compile the kernels \(.*error.*\): update its driver/],
		["wrong", /card 0 .* has failed the self-test with 36864 words: update its driver/],
		["vanish", /card 0 .* has stopped working \(error -5 .*reload its driver/],
		["crash", /died 5 times, SIGABRT: update or reload the driver of card 0/],
		["abort-on-load", /died 5 times, SIGABRT: update or reload the driver of the graphics card/],
	] as const)("%s", ([fault, line], { bed }) => expectLine(bed, stubDriver({ STUB_FAULT: fault, STUB_AT: "7" }), line));

	test.for([false, true])(
		"no access to the device file, with PoCL: %s",
		skipIf(process.getuid?.() !== 0, "needs root"),
		async (hasPocl, { bed }) => {
			const folder = bed.folder();
			chmodSync(folder, 0o755);
			// In its own /dev, and without root's right to open any file, the command finds a card that is someone else's.
			const script = `touch ${folder}/null && mount --bind /dev/null ${folder}/null && mount -t tmpfs none /dev &&
			touch /dev/null && mount --bind ${folder}/null /dev/null && install -m 660 -o 1 -g 1 /dev/null /dev/kfd &&
			exec setpriv --bounding-set=-dac_override,-dac_read_search "$@"`;
			const command = bed.run(["bench", "--gpu"], {
				program: ["unshare", "--mount", "sh", "-c", script, "sh", process.execPath, CLI],
				env: hasPocl ? POCL : { OCL_ICD_VENDORS: bed.folder() },
			});

			expect((await command.ended).code).toBe(1);
			expect(command.stderr).toMatch(
				/^gimps-node: .*this user has no access to \/dev\/kfd: add .* render and video.*\n$/m,
			);
			expect(command.stderr).not.toContain("install");
		},
	);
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
			"rolling back to 0 with opencl-doubles, length 36864",
			"rolling back to 0 with opencl-doubles, length 40960",
		]);
		expect(stderr).toMatch(/3 errors in a row: card 0 .* does not compute reliably/);
	});
});
