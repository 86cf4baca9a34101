import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { prmersSettings, prpllSettings, type Run } from "../../../../src/daemon/compute/cards/settings.ts";
import { TUNED } from "./tuned.ts";

const RECORD = 160_000_003;
let home: string;
beforeEach(() => {
	home = mkdtempSync(join(tmpdir(), "settings-"));
	return () => rmSync(home, { recursive: true });
});

function runOf(exponent: number, extra = "", path = join(home, "prpll")): Run {
	return {
		exponent,
		power: 9,
		folder: "/test",
		path,
		extraArguments: extra.match(/\S+/g) ?? [],
		threads: 1,
		throttle: 100,
	};
}

it.each([
	[859_433, ""],
	[20_000_003, ""],
	[70_000_027, TUNED.transforms],
	[RECORD, TUNED.transforms],
])("PRPLL gets its tuned transforms only where they suit: %d", (exponent, transforms) => {
	writeFileSync(join(home, "tune.txt"), `${TUNED.transforms}\n`);
	writeFileSync(join(home, "config.txt"), TUNED.config);
	expect(prpllSettings(runOf(exponent, "-log 500000 -device 1"))).toEqual({
		args: ["-prp", `${exponent}`, "-proof", "9", "-log", "20000", "-device", "1"],
		files: { "config.txt": "-use TAIL_KERNELS=3,PAD=256\n", "tune.txt": transforms },
	});
});

it.each([
	["1K:9:512", RECORD, true],
	["1024:9:512:202", 859_433, false],
	["512:8:512", RECORD, false],
	["1:512:8:512", RECORD, true],
	["6.5M", 120_000_007, true],
	["7M-8M", 859_433, false],
	["256:13:1K,8M", 120_000_007, true],
	["unknown", 859_433, false],
])("-fft %s for %d: %s", (transform, exponent, isKept) => {
	expect(prpllSettings(runOf(exponent, `-fft ${transform}`)).args.includes(transform)).toEqual(isKept);

	writeFileSync(join(home, "config.txt"), `-fft ${transform} -user ann\n# -fft 4M`);
	const { args, files } = prpllSettings(runOf(exponent));
	expect(args.slice(6)).toEqual(isKept ? ["-fft", transform] : []);
	expect(files["config.txt"]).toBe("-user ann\n");
});

it("finds settings through links and in a pool, as an editor on Windows has saved them", () => {
	for (const name of ["bin", "pool"]) mkdirSync(join(home, name));

	// On Windows only administrators may create links.
	const program = join(home, process.platform === "win32" ? "prpll" : "bin/card");
	if (process.platform !== "win32") symlinkSync("../prpll", program);
	writeFileSync(join(home, "config.txt"), `\uFEFF-pool ${home}/pool\t-device 1 # mine\r\n! 1K:9:512 PAD=0\r\n`);
	writeFileSync(join(home, "pool", "config.txt"), "-workers 2 -user ann");
	writeFileSync(join(home, "pool", "tune.txt"), TUNED.transforms);
	expect(prpllSettings(runOf(RECORD, "", program)).files).toEqual({
		"config.txt": "-user ann\n-device 1\n! 1K:9:512 PAD=0\n",
		"tune.txt": TUNED.transforms,
	});
});

it.each([
	["-d 1 -aevum", 9_689, "-d 1 -engine-marin"],
	["-aevum", 1_362_763, "-aevum"],
	["-pfa 9", 1_362_763, "-aevum"],
	["-pfa 9", 175_000_001, "-pfa 9"],
	["-aevum-fft pfa9:1:512:9:512:202", 175_000_001, "-aevum-fft pfa9:1:512:9:512:202"],
	["-aevum-fft 1:512:8:512:101", 9_689, "-engine-marin"],
])("PrMers with %s, for %d", (given, exponent, passed) => {
	expect(prmersSettings(runOf(exponent, given)).args.join(" ")).toBe(`${exponent} -prp -proof 9 ${passed}`);
});
