// When `gimps-node work` pauses, and how it reads the load, the running programs and the power
// supplies of the machine.
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createPauses, type Pauses } from "../../../src/control/pauses.ts";
import { machineProbes } from "../../../src/platform/machine-probes.ts";
import { parseHours } from "../../../src/options/hours.ts";

describe("pauses", () => {
	let dataDir = "";
	let logged: string[] = [];
	let pauseCount = 0;
	let saved = Promise.resolve<string | undefined>(undefined);
	let [hour, load, ownLoad] = [0, 0, 0];
	let isOnBattery = false;
	let program: string | undefined;

	beforeEach(async () => {
		dataDir = await mkdtemp(join(tmpdir(), "pauses-"));
		[logged, pauseCount, hour, load, ownLoad, isOnBattery, program] = [[], 0, 0, 0, 0, false, undefined];
		saved = Promise.resolve(undefined);
	});
	afterEach(() => rm(dataDir, { recursive: true }));

	function create(options: Partial<Parameters<typeof createPauses>[0]> = {}): Pauses {
		const defaults = { hours: null, "pause-when-busy": null, "pause-on-battery": false, "pause-while": [] };
		const onPause = (): Promise<string | undefined> => {
			pauseCount++;
			return saved;
		};
		const dependencies = {
			ownLoad: () => ownLoad,
			onPause,
			log: (line: string) => {
				logged.push(line);
			},
		};
		const machine = {
			load: () => load,
			clock: () => ({ weekday: 0, time: `${String(hour).padStart(2, "0")}:30 CEST` }),
			isOnBattery: () => isOnBattery,
			firstRunning: () => program,
		};
		return createPauses({ ...defaults, ...options }, { dataDir, ...dependencies, machine });
	}

	it.each([
		["22-6", [22, 23, 0, 1, 2, 3, 4, 5]],
		["9-12", [9, 10, 11]],
		["20-24", [20, 21, 22, 23]],
	])("allow work only within %j", (hours, expected) => {
		const pauses = create({ hours: parseHours(hours) });
		const workingHours = Array.from({ length: 24 }, (_, i) => i).filter((at) => {
			hour = at;
			pauses.check();
			return pauses.reason === undefined;
		});
		expect(workingHours.toSorted((a, b) => a - b)).toEqual(expected.toSorted((a, b) => a - b));
	});

	it("begin when other programs load the machine, ignore our own load, and are reported once", () => {
		const pauses = create({ "pause-when-busy": 1.5 });
		[load, ownLoad] = [4.2, 4];
		pauses.check();
		expect(pauses.reason).toBeUndefined();

		load = 6;
		pauses.check();
		pauses.check();
		expect(logged).toEqual(["pausing: other programs cause a load above 1.5"]);
		expect(pauseCount).toBe(1);

		// During a pause, all of the load comes from other programs.
		load = 4.2;
		pauses.check();
		expect(logged).toHaveLength(1);

		load = 1.4;
		pauses.check();
		expect(logged.slice(1)).toEqual(["continuing"]);
	});

	it("begin on battery power if that option is set", () => {
		isOnBattery = true;
		const [withoutOption, pauses] = [create(), create({ "pause-on-battery": true })];
		withoutOption.check();
		expect(withoutOption.reason).toBeUndefined();

		pauses.check();
		expect(pauses.reason).toContain("battery");

		isOnBattery = false;
		pauses.check();
		expect(pauses.reason).toBeUndefined();
	});

	it("begin while a program with a given file name is running", () => {
		const machine = machineProbes();
		expect(machine.firstRunning([])).toBeUndefined();
		expect(machine.firstRunning(["no-such-game", `${basename(process.execPath, ".exe").toUpperCase()}.exe`])).toBe(
			"NODE.exe",
		);

		program = "game";
		create().check();
		expect(logged).toEqual(["pausing: game is running"]);
	});

	it("report that the work is saved only when it is, and not after the end of the pause", async () => {
		const pauses = create();
		for (const isContinued of [false, true]) {
			logged = [];
			let save = (): void => {};
			saved = new Promise((resolve) => (save = () => resolve(undefined)));
			pauses.toggle();
			await Promise.resolve();
			expect(logged).toEqual([expect.stringMatching(/^pausing: /)]);

			if (isContinued) pauses.toggle();
			save();
			await saved;
			expect(logged.at(-1)).toBe(isContinued ? "continuing" : "paused and saved");
			if (!isContinued) pauses.toggle();
		}
	});

	it("by the user last until the user ends them, at any hour and across restarts", () => {
		const pauses = create({ hours: parseHours("0-24") });
		pauses.toggle();
		expect(pauses.reason).toContain("SIGUSR1");

		const restarted = create();
		restarted.check();
		expect(restarted.reason).toContain("SIGUSR1");

		pauses.toggle();
		expect(pauses.reason).toBeUndefined();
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

	const isOnBattery = (powerSupplies: string): boolean =>
		machineProbes({ platform: "linux", powerSupplies }).isOnBattery();
	const laptop = { type: "Battery", status: "Discharging" };
	it.each<[string, Supplies, boolean]>([
		["none", {}, false],
		["a laptop unplugged", { AC: { type: "Mains", online: "0" }, BAT0: laptop }, true],
		[
			"a laptop plugged in",
			{ AC: { type: "Mains", online: "1" }, BAT0: { type: "Battery", status: "Charging" } },
			false,
		],
		["a laptop on a charger with a programmable voltage", { USBC: { type: "USB", online: "2" }, BAT0: laptop }, false],
		["plugged into a weak charger", { ucsi: { type: "USB", online: "1" }, BAT0: laptop }, false],
		["a desktop with a mouse", { mouse: { ...laptop, scope: "Device" } }, false],
		["two batteries", { BAT0: { type: "Battery", status: "Unknown" }, BAT1: laptop }, true],
	])("%s", async (_, supplies, expected) => {
		for (const [name, attributes] of Object.entries(supplies)) {
			await mkdir(join(folder, name));
			for (const [attribute, text] of Object.entries(attributes)) {
				await writeFile(join(folder, name, attribute), `${text}\n`);
			}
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
		const processors = () =>
			idle.map((ms, i) => ({ model: "", speed: 0, times: { user: busy[i]!, nice: 0, sys: 0, idle: ms, irq: 0 } }));
		const { load } = machineProbes({ platform: "win32", processors });

		const elapse = (ms: number, working: number) =>
			idle.forEach((_, i) => {
				(i < working ? busy : idle)[i]! += ms;
			});

		elapse(10_000, 3);
		expect(load()).toBeCloseTo(3);

		// This interval is too short to measure.
		elapse(100, 0);
		expect(load()).toBeCloseTo(3);

		elapse(9_900, 1);
		expect(load()).toBeCloseTo(0.99);
	});
});
