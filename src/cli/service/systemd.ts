// A service on Linux. Root gets a system unit. An ordinary user gets a user unit, which starts at boot only if the user
// "lingers", that is, has a service manager even without being logged in.
import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { waitUntil } from "../../platform/wait-until.ts";
import { isEncryptedUntilLogin } from "./encrypted-home.ts";
import {
	type Program,
	RESTART_SECONDS,
	runTool,
	type ServiceKind,
	type ServiceManager,
	SIGNATURE,
	STOP_TIMEOUT_SECONDS,
} from "./manager.ts";

const USER_MANAGER_START_SECONDS = 60;
const ENABLE_LINGER = "sudo loginctl enable-linger";

export function systemdService(kind: ServiceKind): ServiceManager {
	const uid = String(process.getuid?.());
	const isRoot = uid === "0";
	const unit = `gimps-${kind}.service`;
	const userUnits = join(process.env["XDG_CONFIG_HOME"] || join(homedir(), ".config"), "systemd/user");
	const definitionFile = join(isRoot ? "/etc/systemd/system" : userUnits, unit);

	// Point systemctl at this user's runtime folder, because after su or sudo, XDG_RUNTIME_DIR is missing or belongs to
	// another user.
	const ownRuntime = `/run/user/${uid}`;
	const environment = () => ({ ...process.env, ...(existsSync(ownRuntime) && { XDG_RUNTIME_DIR: ownRuntime }) });
	const systemctl = (...args: string[]): string => runTool("systemctl", [scopeOf(isRoot), ...args], environment());
	const loginctl = (...args: string[]): string =>
		attempt(() => runTool("loginctl", ["--no-ask-password", ...args]), "");
	const lingers = (): boolean => loginctl("show-user", uid, "--property=Linger") === "Linger=yes";
	const hasLateHome = (): boolean => !isRoot && isEncryptedUntilLogin(homedir());
	const findStartProblem = (): string | undefined => {
		if (!hasLateHome() || !lingers()) return undefined;
		return `will not start at boot, because your home folder is encrypted and lingering is on: run loginctl disable-linger ${uid}`;
	};
	const answers = (): boolean => attempt(() => systemctl("show-environment"), null) !== null;

	/**
	 * Makes the service start whenever a disk that it requires is mounted. If that mount fails at boot, systemd would
	 * otherwise never retry the service. The symlinks are created directly, because `systemctl add-wants` refuses a mount
	 * from fstab.
	 */
	const startWithMounts = (): void => {
		const required = systemctl("show", "--value", "--property=Requires", unit).split(" ");
		const names = required.map((name) => (name.startsWith('"') ? (JSON.parse(name) as string) : name));
		for (const mount of names.filter((name) => name.endsWith(".mount") && name !== "-.mount")) {
			const link = join(dirname(definitionFile), `${mount}.wants`, unit);
			mkdirSync(dirname(link), { recursive: true });
			rmSync(link, { force: true });
			symlinkSync(definitionFile, link);
		}
	};

	return {
		definitionFile,
		encoding: "utf8",
		reportFile: join(isRoot ? "/var/lib" : join(homedir(), ".local/state"), "gimps-node", `${kind}-service.json`),
		log: `journalctl ${isRoot ? "--unit" : "--user-unit"} gimps-${kind}`,
		howToRestart: `run systemctl ${isRoot ? "" : "--user "}restart gimps-${kind}`,
		definitionOf: (program) => unitOf(kind, program, isRoot),
		async prepare() {
			if (!existsSync("/run/systemd/system")) {
				throw new CommandError(
					"this system does not run systemd: have your init system start this command without --service",
				);
			}
			if (isRoot) return;

			const mayLinger = !hasLateHome();
			if (mayLinger) loginctl("enable-linger", uid);
			if (await waitUntil(answers, lingers() ? USER_MANAGER_START_SECONDS : 0)) return;

			const remedy = mayLinger ? `run ${ENABLE_LINGER} ${uid}` : "log in as this user, without su or sudo";
			throw new CommandError(`systemd is not running services for this user: ${remedy}, and try again`);
		},
		register() {
			systemctl("enable", definitionFile);
			if (isRoot) startWithMounts();
			systemctl("start", unit);
		},
		remove() {
			// Skip `stop` for an inactive unit, because systemd refuses to stop a unit that it could not load.
			if (systemctl("show", "--value", "--property=ActiveState", unit) !== "inactive") systemctl("stop", unit);
			attempt(() => systemctl("reset-failed", unit), "");
			systemctl("disable", "--no-reload", unit);
			rmSync(definitionFile);
			systemctl("daemon-reload");
		},
		describeStart() {
			if (isRoot) {
				return "It starts at boot, as root; if an ordinary user installs it, it has only that user's permissions.";
			}

			const problem = findStartProblem();
			if (problem !== undefined) return `It ${problem}`;
			if (hasLateHome()) {
				return "It runs only while you are logged in, because your home folder is encrypted until then.";
			}
			if (lingers()) return "It starts at boot.";

			return `It runs only while you are logged in. To start it at boot, run: ${ENABLE_LINGER} ${uid}`;
		},
		findStartProblem,
		isRestarting: () =>
			attempt(() => systemctl("show", "--value", "--property=ActiveState", unit), "") === "activating",
		mainPid() {
			const main = attempt(() => systemctl("show", "--value", "--property=MainPID", unit), "");
			return main === "" ? undefined : Number(main);
		},
		lowerPriority: () => {
			systemctl("set-property", "--runtime", unit, "CPUWeight=1");
		},
	};
}

function scopeOf(isRoot: boolean): string {
	return isRoot ? "--system" : "--user";
}

const SYSTEM_DEPENDENCIES = "Wants=network-online.target\nAfter=network-online.target\n";
const SYSTEM_LIMITS = "# Compute processes may raise their priority again to save.\nLimitNICE=+0\n";

function unitOf(kind: ServiceKind, { command, workingFolder, searchPath }: Program, isRoot: boolean): string {
	// In ExecStart, the prefix ":" turns off $VARIABLE expansion; in ExecStop, "-" ignores a failure. The trailing slash
	// in WorkingDirectory protects a folder whose name ends in a space or a backslash.
	return `# ${SIGNATURE}. To remove it: gimps-node remove-service ${kind}
[Unit]
Description=gimps-${kind}
${isRoot ? SYSTEM_DEPENDENCIES : ""}
[Service]
WorkingDirectory=${join(workingFolder, "/").replaceAll("%", "%%")}
Environment=${quote(`PATH=${searchPath}`)}
ExecStart=:${command.map(quote).join(" ")}
SyslogIdentifier=gimps-${kind}
Restart=on-failure
RestartSec=${RESTART_SECONDS}
# 130 means that the work was interrupted and saved.
SuccessExitStatus=130
# Only the main process gets SIGTERM, and the loss of a compute process does not end it.
KillMode=mixed
OOMPolicy=continue
TimeoutStopSec=${STOP_TIMEOUT_SECONDS}
# A service that computes lowers its weight to 1 after its start, and gets it back to save and stop.
Slice=-.slice
CPUWeight=100
ExecStop=-systemctl ${scopeOf(isRoot)} set-property --runtime %n CPUWeight=100
${isRoot ? SYSTEM_LIMITS : ""}
[Install]
WantedBy=${isRoot ? "multi-user" : "default"}.target
`;
}

/**
 * Quotes a word for a unit file. systemd understands JSON's escapes, and expands specifiers such as %h even within
 * quotes.
 */
function quote(word: string): string {
	return JSON.stringify(word).replaceAll("%", "%%");
}
