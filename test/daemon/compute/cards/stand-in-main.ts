// Stands in for PRPLL, PrMers or mprime. It takes their arguments, and has their files, output, signals
// and exit codes, but computes with BigInt. Its first two arguments are the program to imitate and
// the folder through which a test controls it (stand-in.ts).
import assert from "node:assert";
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync, writeSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Fault, Imitated } from "./stand-in.ts";

const [kind, home, ...args] = process.argv.slice(2) as [Imitated, string, ...string[]];
const fault = (): Fault => readFileSync(join(home, "fault"), "utf8") as Fault;
const record = (event: string): void => appendFileSync(join(home, "events"), `${event}\n`);
const valueOf = (option: string): number => Number(args[args.indexOf(option) + 1]);

const HELP = {
	PRPLL: "\nPRPLL stand-in",
	PrMers: "Usage: stand-in <p> [-d <device>]",
	mprime: "Usage: mprime [-wDIR]",
};
interface Habits {
	readonly exponent: number;
	readonly power: number;
	/** Why it ends at once with these settings. */
	readonly refusal?: string | undefined;
	readonly isSilent?: boolean;
	readonly print: (line: string) => void;
	readonly progress: (iteration: number) => string;
	readonly files: Readonly<Record<"proof" | "result" | "save", string>>;
}

const HABITS: Record<Imitated, () => Habits> = {
	PRPLL() {
		const exponent = valueOf("-prp");
		// Like the real one when it lacks some residues.
		const power = valueOf("-proof") - 1;

		// The command line comes after config.txt, and the last value counts.
		const words = [...textOf("config.txt").replaceAll(/^#.*/gm, "").split(/\s+/), ...args];
		const option = (name: string) => (words.includes(name) ? words[words.lastIndexOf(name) + 1] : undefined);
		assert(option("-pool") === undefined && !textOf("config.txt").includes("-fft"));

		const tuned = [...textOf("tune.txt").matchAll(/(\S+) # (\d+)/g)].find(([, , limit]) => Number(limit) >= exponent);
		const shape = (option("-fft") ?? tuned?.[1] ?? "1:1:1").replaceAll("1K", "1024").split(":").slice(0, 3);
		const length = shape.reduce((product, factor) => product * Number(factor), 2);
		return {
			exponent,
			power,
			refusal: exponent < 3 * length ? "FFT size too large for exponent" : undefined,
			// Its tests are so short that a longer interval leaves no line.
			isSilent: Number(option("-log") ?? 20_000) > 20_000,
			print(line: string) {
				const text = `20270105 09:15:02 ${exponent} ${line}\n`;
				appendFileSync("gpuowl-0.log", text);
				// Its standard output is buffered, so the same lines arrive there much later.
				process.on("exit", () => writeSync(1, text));
			},
			progress: (iteration: number) => `OK ${iteration} 0123456789abcdef  912.4`,
			files: { proof: `proof/${exponent}-${power}.proof`, result: "results-0.txt", save: `${exponent}/1.prp` },
		};
	},
	PrMers() {
		const [exponent, power] = [Number(args[0]), valueOf("-proof")];
		const folder = args.includes("-engine-marin") ? "proof/" : "";
		write(`${exponent}/proof/1`, "a residue that is never deleted");
		return {
			exponent,
			power,
			refusal: args.includes("-aevum") && exponent < 786_433 ? "Aevum cannot be used for this exponent" : undefined,
			print: (line: string) => console.log(`\r\u001B[32m${line}\u001B[0m`),
			progress: (iteration: number) => `Progress: 50.00% | Exp: ${exponent} | Iter: ${iteration} | IPS: 1200.00`,
			files: { proof: `${folder}${exponent}-${power}.proof`, result: "results.txt", save: `m_${exponent}.ckpt` },
		};
	},
	mprime() {
		process.chdir(home);
		process.chdir(args.findLast((word) => word.startsWith("-w"))!.slice(2));

		const settings = readFileSync("prime.txt", "utf8");
		for (const line of ["UsePrimenet=0", "StressTester=0", "ProofPowerMult=1"]) assert(settings.includes(line));

		const exponent = Number(readFileSync("worktodo.txt", "utf8").split(",")[2]);
		const name = `p${String(exponent).padStart(7, "0")}`;
		return {
			exponent,
			power: Number(/ProofPower=(\d+)/.exec(settings)![1]),
			print: (line: string) => console.log(`[Worker Jan 5 09:15] ${line}`),
			progress: (iteration: number) => `Iteration: ${iteration} / ${exponent} [50.00%].`,
			files: { proof: `${name}.proof`, result: "results.json.txt", save: name },
		};
	},
};

function write(path: string, content: string | Buffer): void {
	mkdirSync(dirname(path), { recursive: true });
	writeFileSync(path, content);
}

function textOf(path: string): string {
	return existsSync(path) ? readFileSync(path, "utf8") : "";
}

function spoil(proof: Buffer): Buffer {
	if (fault() === "wrong proof") proof[200]! ^= 1;
	if (fault() === "garbage") proof.fill(255, 200);
	return fault() === "half a proof" ? proof.subarray(0, proof.length >> 1) : proof;
}

async function run(): Promise<void> {
	const { exponent, power, refusal, isSilent, print, progress, files } = HABITS[kind]();
	if (fault() === "no device") return print("No device found");
	if (refusal !== undefined) return print(refusal);
	if (existsSync(files.save) && textOf(files.save) !== "a save") return print("Error on load");
	const stop = (): void => {
		write(files.save, "a save");
		record(`saved ${exponent}`);
		process.exit(0);
	};
	process.on("SIGINT", () => fault() === "hang" || fault() === "no signals" || stop());
	if (kind === "PRPLL" && existsSync("stop")) stop();
	writeFileSync(join(home, "pid"), `${process.pid}`);
	record(`${existsSync(files.save) ? "resumed" : "began"} ${exponent}`);
	// More than a string can hold, without the end of a line.
	for (let count = 0; fault() === "flood" && count < 600; count++) {
		await new Promise((written) => process.stdout.write(Buffer.alloc(1_048_576, "."), written));
	}
	if (isSilent !== true) print(progress(exponent >> 1));
	if (fault() === "crash") return write(files.save, "a save");
	for (let iteration = 1; fault() === "failed check"; iteration++) {
		print(progress(iteration));
		await sleep(50);
	}
	for (let line = 0; fault() === "failing checks"; line++) {
		print(progress(line % 2 === 0 ? 1 : exponent >> 1));
		await sleep(50);
	}
	if (fault() === "no signals") print(progress((exponent >> 1) + 1));
	while (fault() === "no signals") await sleep(50).then(() => existsSync("stop") && stop());
	while (fault() === "slow" || fault() === "hang") await sleep(50);

	// The systemd container lacks this module, and never finishes a test.
	const { provedTest } = await import("./proved-test.ts");
	const { proof, residue } = provedTest(exponent, power);
	const isPrime = residue === 1n;
	if (fault() !== "no proof") write(files.proof, spoil(proof));
	const status = isPrime || fault() === "false line" ? "P" : "C";
	const res64 = BigInt.asUintN(64, residue).toString(16).padStart(16, "0");
	const line = { status, exponent, res64, program: { name: kind } };
	write(files.result, `${JSON.stringify({ ...line, ...(kind === "mprime" && { "shift-count": 77 }) })}\n`);
	rmSync(files.save, { force: true });
	if (kind === "PrMers" && !isPrime) process.exitCode = 1;
	if (fault() === "no exit") setInterval(() => {}, 1_000);
}

if (args[0] === "-h") console.log(HELP[kind]);
else await run();
