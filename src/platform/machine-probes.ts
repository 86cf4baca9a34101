// Queries the machine for what decides whether `gimps-node work` pauses (pauses.ts): the time, the load, the battery,
// and the running programs. Each operating system reports them in its own way.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { cpus, loadavg } from "node:os";
import { join, win32 } from "node:path";
import { attempt } from "../common/attempt.ts";

/** Linux has a folder for each power supply here. */
const POWER_SUPPLIES = "/sys/class/power_supply";
/** A PowerShell command that prints "Offline" while the machine runs on battery. */
const POWER_LINE_STATUS =
	"Add-Type -A System.Windows.Forms; [Windows.Forms.SystemInformation]::PowerStatus.PowerLineStatus";
/** The shortest interval over which the load is measured, since CPU times are too coarse for shorter ones. */
const MIN_LOAD_INTERVAL_MS = 1_000;
/** Daylight saving time begins and ends only at multiples of this time. */
const ZONE_PERIOD_MS = 15 * 60_000;

/** Interpreters, whose first argument names the script that the user started. */
const INTERPRETER = /^((ba|da|z|k)?sh|python[\d.]*|perl|ruby|node|php|lua[\d.]*|mono|wine(64)?)$/;

export type MachineProbes = ReturnType<typeof machineProbes>;

/**
 * Returns functions that report the load, time, battery state and running programs. Tests use the parameters to
 * simulate other machines.
 */
export function machineProbes({ platform = process.platform, processors = cpus, powerSupplies = POWER_SUPPLIES } = {}) {
	return {
		load: loadMeter(platform, processors),
		clock: localTime,
		isOnBattery: () => isOnBattery(platform, powerSupplies),
		firstRunning,
	};
}

/** Returns the weekday (0 is Monday) and a time such as "14:05 CEST". */
function localTime(): { readonly weekday: number; readonly time: string } {
	const output = systemDate("+%u %H:%M %Z");
	if (output !== "") return { weekday: Number(output[0]) - 1, time: output.slice(2) };
	const now = new Date();
	const time = now.toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit", timeZoneName: "short" });
	return { weekday: (now.getDay() + 6) % 7, time };
}

/** How far the system's local time is ahead of Node's, and the ZONE_PERIOD_MS in which that was measured. */
const zoneError = { period: NaN, ms: 0 };

/** Returns a Date, for display only, that shows the Unix time `atMs` in the same time zone as localTime(). */
export function localDate(atMs: number): Date {
	const period = Math.floor(Date.now() / ZONE_PERIOD_MS);
	if (period !== zoneError.period) {
		const offset = systemDate("+%z");
		const aheadOfUtcMs = -Date.parse(`1970-01-01T00:00${offset}`);
		zoneError.period = period;
		zoneError.ms = /^[+-]\d{4}$/.test(offset) ? aheadOfUtcMs + 60_000 * new Date().getTimezoneOffset() : 0;
	}

	return new Date(atMs + zoneError.ms);
}

/**
 * Runs `date`, or returns "" if there is none. Node's own time zone can be wrong: it ignores a file that is mounted
 * over /etc/localtime, and treats POSIX time zones such as CET-1CEST,M3.5.0,M10.5.0/3 as UTC.
 */
function systemDate(format: string): string {
	return process.platform === "win32" ? "" : outputOf("date", format).trim();
}

/**
 * Returns a function that reports the one-minute load average. Windows has none, so there it reports how many
 * processors were busy since its last sample.
 */
function loadMeter(platform: NodeJS.Platform, processors: typeof cpus): () => number {
	if (platform !== "win32") return () => loadavg()[0] ?? 0;
	const sample = (): { idle: number; all: number; count: number } => {
		const times = processors().map((cpu) => cpu.times);
		const all = times.reduce((total, { user, nice, sys, idle, irq }) => total + user + nice + sys + idle + irq, 0);
		return { idle: times.reduce((total, { idle }) => total + idle, 0), all, count: times.length };
	};
	let previous = sample();
	let load = 0;
	return () => {
		const now = sample();
		const elapsed = now.all - previous.all;
		if (elapsed < MIN_LOAD_INTERVAL_MS * now.count) return load;

		load = now.count * (1 - (now.idle - previous.idle) / elapsed);
		previous = now;
		return load;
	};
}

/** Whether the machine runs on battery. False if that cannot be determined. */
function isOnBattery(platform: NodeJS.Platform, powerSupplies: string): boolean {
	if (platform === "linux") return isLinuxOnBattery(powerSupplies);
	if (platform === "win32") {
		return outputOf("powershell", "-NoProfile", "-Command", POWER_LINE_STATUS).startsWith("Offline");
	}
	return outputOf("pmset", "-g", "batt").includes("Battery Power");
}

/**
 * The first of these programs that is running. Names are compared without case, folder and .exe. Wine shows Windows
 * paths on every system.
 */
function firstRunning(programs: readonly string[]): string | undefined {
	if (programs.length === 0) return undefined;
	const nameOf = (path: string): string => win32.basename(path.trim().toLowerCase(), ".exe");
	const running = new Set(runningPrograms().map(nameOf));
	return programs.find((program) => running.has(nameOf(program)));
}

/** The names or paths of all programs that are running. */
function runningPrograms(): string[] {
	if (process.platform === "win32") {
		// Strip NUL characters, because Wine's tasklist writes UTF-16.
		const list = outputOf("tasklist", "/fo", "csv", "/nh").replaceAll("\0", "");
		return Array.from(list.matchAll(/^"([^"]*)"/gm), ([, name = ""]) => name);
	}
	if (process.platform !== "linux") return outputOf("ps", "-A", "-o", "comm=").split("\n");
	return readdirSync("/proc").flatMap((pid) => (/^\d+$/.test(pid) ? namesOfProcess(pid) : []));
}

/**
 * What a task manager on Linux may call a process: its command, the name that the kernel keeps, and the script that it
 * runs.
 */
function namesOfProcess(pid: string): string[] {
	const read = (file: string): string => attempt(() => readFileSync(`/proc/${pid}/${file}`, "utf8"), "");
	const [command = "", ...args] = read("cmdline").split("\0");
	// Kernel threads and processes that have ended have no command line.
	if (command === "") return [];

	// The kernel keeps 15 bytes of the name of the file that was started, which may be a #! script.
	const shortName = read("comm").trim();
	const script = args.find((arg) => !arg.startsWith("-") || /^-[ce]$/.test(arg)) ?? "";
	const isScript =
		INTERPRETER.test(win32.basename(command)) ||
		(shortName.length === 15 && win32.basename(script).startsWith(shortName));
	return [command, shortName, ...(isScript ? [script] : [])];
}

/** Runs a command and returns its output; "" if it is missing or fails. */
function outputOf(command: string, ...args: readonly string[]): string {
	return attempt(
		() => execFileSync(command, args, { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"], windowsHide: true }),
		"",
	);
}

/** True if a battery of the machine is discharging and no charger is connected. */
function isLinuxOnBattery(folder: string): boolean {
	const supplies = attempt(() => readdirSync(folder), []).map((name) => {
		const read = (attribute: string): string =>
			attempt(() => readFileSync(join(folder, name, attribute), "utf8").trim(), "");
		// The attribute `online` is 1 for a connected charger, or 2 for a USB-C charger with programmable voltage.
		const isOnline = ["1", "2"].includes(read("online"));
		return { type: read("type"), status: read("status"), isOnline, isPeripheral: read("scope") === "Device" };
	});
	if (supplies.some(({ type, isOnline }) => type !== "Battery" && isOnline)) return false;
	// Ignore the batteries of peripherals, such as a mouse.
	return supplies.some(
		({ type, status, isPeripheral }) => type === "Battery" && status === "Discharging" && !isPeripheral,
	);
}
