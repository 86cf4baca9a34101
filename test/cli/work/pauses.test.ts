import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createPauses, type Pauses } from "../../../src/cli/work/pauses.ts";
import { machineProbes } from "../../../src/cli/work/machine.ts";

describe("pauses", () => {
	let dataDir = "";
	let logged: string[] = [];
	let pauses = 0;
	let saved: Promise<void> = Promise.resolve();
	let [hour, load, own] = [0, 0, 0];
	let isOnBattery = false;
	let program: string | undefined;

	beforeEach(async () => {
		dataDir = await mkdtemp(join(tmpdir(), "pauses-"));
		[logged, pauses, hour, load, own, isOnBattery, program] = [[], 0, 0, 0, 0, false, undefined];
		saved = Promise.resolve();
	});
	afterEach(() => rm(dataDir, { recursive: true }));

	function begin(options: Partial<Parameters<typeof createPauses>[0]> = {}): Pauses {
		const none = { hours: null, "pause-when-busy": null, "pause-on-battery": false, "pause-while": [] };
		const onPause = (): Promise<void> => {
			pauses++;
			return saved;
		};
		const dependencies = { ownLoad: () => own, onPause, log: (line: string) => void logged.push(line) };
		const machine = {
			load: () => load,
			time: () => `${String(hour).padStart(2, "0")}:30 CEST`,
			isOnBattery: () => isOnBattery,
			firstRunning: () => program,
		};
		return createPauses({ ...none, ...options }, { dataDir, ...dependencies, machine });
	}

	it.each([
		[{ from: 22, to: 6 }, [22, 23, 0, 1, 2, 3, 4, 5]],
		[{ from: 9, to: 12 }, [9, 10, 11]],
		[{ from: 20, to: 24 }, [20, 21, 22, 23]],
	])("allow work only within %j", (hours, expected) => {
		const pauser = begin({ hours });
		const open = Array.from({ length: 24 }, (_, i) => i).filter((at) => {
			hour = at;
			pauser.check();
			return pauser.reason === undefined;
		});
		expect(open.toSorted((a, b) => a - b)).toEqual(expected.toSorted((a, b) => a - b));
	});

	it("begin when other programs load the machine, ignore our own load, and are reported once", () => {
		const pauser = begin({ "pause-when-busy": 1.5 });
		[load, own] = [4.2, 4];
		pauser.check();
		expect(pauser.reason).toBeUndefined();
		load = 6;
		pauser.check();
		pauser.check();
		expect([logged, pauses]).toEqual([["pausing: other programs cause a load above 1.5"], 1]);
		// During a pause, all of the load comes from other programs.
		load = 4.2;
		pauser.check();
		expect(logged).toHaveLength(1);
		load = 1.4;
		pauser.check();
		expect(logged.slice(1)).toEqual(["continuing"]);
	});

	it("begin on battery power if that option is set", () => {
		isOnBattery = true;
		const [indifferent, pauser] = [begin(), begin({ "pause-on-battery": true })];
		indifferent.check();
		expect(indifferent.reason).toBeUndefined();
		pauser.check();
		expect(pauser.reason).toContain("battery");
		isOnBattery = false;
		pauser.check();
		expect(pauser.reason).toBeUndefined();
	});

	it("begin while a program with a given file name is running", () => {
		const machine = machineProbes();
		expect(machine.firstRunning([])).toBeUndefined();
		expect(machine.firstRunning(["no-such-game", `${basename(process.execPath).toUpperCase()}.exe`])).toBe("NODE.exe");
		program = "game";
		begin().check();
		expect(logged).toEqual(["pausing: game is running"]);
	});

	it("report that the work is saved only when it is, and not after the end of the pause", async () => {
		const pauser = begin();
		for (const isContinued of [false, true]) {
			logged = [];
			let save = (): void => {};
			saved = new Promise((resolve) => (save = resolve));
			pauser.toggle();
			await Promise.resolve();
			expect(logged).toEqual([expect.stringMatching(/^pausing: /)]);
			if (isContinued) pauser.toggle();
			save();
			await saved;
			expect(logged.at(-1)).toBe(isContinued ? "continuing" : "paused and saved");
			if (!isContinued) pauser.toggle();
		}
	});

	it("by the user last until the user ends them, at any hour and across restarts", () => {
		const pauser = begin({ hours: { from: 0, to: 24 } });
		pauser.toggle();
		expect(pauser.reason).toContain("SIGUSR1");
		const next = begin();
		next.check();
		expect(next.reason).toContain("SIGUSR1");
		pauser.toggle();
		expect(pauser.reason).toBeUndefined();
	});
});

/** As Linux shows them: a folder for each supply, with a file for each attribute. */
type Supplies = Readonly<Record<string, Readonly<Record<string, string>>>>;

describe("the power supplies of a machine", () => {
	let folder = "";
	beforeEach(async () => {
		folder = await mkdtemp(join(tmpdir(), "supplies-"));
	});
	afterEach(() => rm(folder, { recursive: true }));

	const isOnBattery = (powerSupplies: string): boolean => machineProbes({ platform: "linux", powerSupplies }).isOnBattery();
	const laptop = { type: "Battery", status: "Discharging" };
	it.each<[string, Supplies, boolean]>([
		["none", {}, false],
		["a laptop unplugged", { AC: { type: "Mains", online: "0" }, BAT0: laptop }, true],
		["a laptop plugged in", { AC: { type: "Mains", online: "1" }, BAT0: { type: "Battery", status: "Charging" } }, false],
		["a laptop on a charger with a programmable voltage", { USBC: { type: "USB", online: "2" }, BAT0: laptop }, false],
		["plugged into a weak charger", { ucsi: { type: "USB", online: "1" }, BAT0: laptop }, false],
		["a desktop with a mouse", { mouse: { ...laptop, scope: "Device" } }, false],
		["two batteries", { BAT0: { type: "Battery", status: "Unknown" }, BAT1: laptop }, true],
	])("%s", async (_, supplies, expected) => {
		for (const [name, facts] of Object.entries(supplies)) {
			await mkdir(join(folder, name));
			for (const [fact, text] of Object.entries(facts)) await writeFile(join(folder, name, fact), `${text}\n`);
		}
		expect(isOnBattery(folder)).toBe(expected);
	});

	it("may be missing altogether", () => expect(isOnBattery(join(folder, "nowhere"))).toBe(false));
});

describe("the load on Windows", () => {
	it("is the number of processors that were busy since the last call", () => {
		const [idle, busy] = [
			[0, 0, 0, 0],
			[0, 0, 0, 0],
		];
		const processors = () => idle.map((ms, i) => ({ model: "", speed: 0, times: { user: busy[i]!, nice: 0, sys: 0, idle: ms, irq: 0 } }));
		const { load } = machineProbes({ platform: "win32", processors });
		const pass = (ms: number, working: number) => idle.forEach((_, i) => void ((i < working ? busy : idle)[i]! += ms));
		pass(10_000, 3);
		expect(load()).toBeCloseTo(3);
		// This interval is too short to measure.
		pass(100, 0);
		expect(load()).toBeCloseTo(3);
		pass(9_900, 1);
		expect(load()).toBeCloseTo(0.99);
	});
});
