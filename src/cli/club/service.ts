// Installs a node as a systemd service, and removes it (the command remove-service). An ordinary
// user gets a user unit, and root a system unit.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CommandError } from "../../platform/shutdown.ts";
import { defineCommand, NO_OPTIONS } from "../command.ts";

const UNIT = "gimps-node.service";
const HEADER = "# Written by gimps-node join --service.";
const IS_ROOT = process.getuid?.() === 0;
const SCOPE = IS_ROOT ? "--system" : "--user";
/** A node that cannot start, as with a port that is in use, has usually ended by then. */
const START_SECONDS = 5;

export async function installService(args: readonly string[]): Promise<void> {
	systemctl("show-environment");
	const path = unitPath();
	const text = unitText([process.execPath, realpathSync(process.argv[1]!), ...args]);
	mkdirSync(dirname(path), { recursive: true });
	writeFileSync(path, text);
	process.stdout.write(`wrote ${path}:\n\n${text}\n`);
	systemctl("daemon-reload");
	systemctl("enable", UNIT);
	systemctl("restart", UNIT);
	await sleep(START_SECONDS * 1_000);
	const log = `journalctl ${SCOPE} -u gimps-node`;
	if (systemctl("show", "--value", "--property=SubState", UNIT) !== "running") {
		throw new CommandError(`the service is installed, but does not run: ${log} says why`);
	}
	const startsAtBoot = IS_ROOT || spawnSync("loginctl", ["--no-ask-password", "enable-linger"]).status === 0;
	const when = startsAtBoot
		? "and starts at boot"
		: "but only while you are logged in, unless you run: sudo loginctl enable-linger $USER";
	process.stdout.write(`The service runs, ${when}\nIts log: ${log}\n`);
}

export const removeServiceCommand = defineCommand(NO_OPTIONS, {
	command: "remove-service",
	describe: "Stop and remove the service of join --service",
	builder: (yargs) => yargs.example("$0 remove-service", "remove it, and keep its data"),
	handler: () => {
		const path = unitPath();
		if (!existsSync(path)) throw new CommandError(`there is no ${path}: run this as the user who installed it`);
		systemctl("disable", "--now", UNIT);
		rmSync(path);
		systemctl("daemon-reload");
		process.stdout.write(`stopped the service, and removed ${path}; its data stays\n`);
	},
});

/** Throws if the user has a unit of their own there. */
function unitPath(): string {
	const userFolder = join(process.env["XDG_CONFIG_HOME"] || join(homedir(), ".config"), "systemd/user");
	const path = join(IS_ROOT ? "/etc/systemd/system" : userFolder, UNIT);
	if (!existsSync(path) || readFileSync(path, "utf8").startsWith(HEADER)) return path;
	throw new CommandError(`${path} was not written by this program: remove it yourself`);
}

function unitText(command: readonly string[]): string {
	const words = command.map((word) => JSON.stringify(word).replaceAll(/[%$]/g, "$&$&"));
	return `${HEADER}
[Unit]
Description=gimps-node
${IS_ROOT ? "Wants=network-online.target\nAfter=network-online.target\n" : ""}
[Service]
WorkingDirectory=${process.cwd().replaceAll("%", "%%")}
ExecStart=${words.join(" ")}
# Only the main process gets SIGTERM; it makes the compute processes save first.
KillMode=mixed
TimeoutStopSec=300
Slice=-.slice
CPUWeight=1
Restart=on-failure
RestartSec=10
${IS_ROOT ? "LimitNICE=+0\n" : ""}
[Install]
WantedBy=${IS_ROOT ? "multi-user" : "default"}.target
`;
}

function systemctl(...args: string[]): string {
	const { error, status, stdout, stderr } = spawnSync("systemctl", [SCOPE, ...args], { encoding: "utf8" });
	if (status === 0) return stdout.trim();
	throw new CommandError(
		`systemctl ${args[0]} failed (${error?.message ?? stderr.trim()}): a service needs a login on Linux with systemd`,
	);
}
