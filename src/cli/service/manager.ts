// The common interface to systemd, launchd and the Windows Task Scheduler. Each user can have one service of each kind.
import { spawnSync } from "node:child_process";
import { CommandError } from "../../platform/shutdown.ts";

export const SERVICE_KINDS = ["node", "work", "dht"] as const;
export type ServiceKind = (typeof SERVICE_KINDS)[number];

/** Marks the service definitions that gimps-node wrote. A definition without it is never changed. */
export const SIGNATURE = "Written by gimps-node";
/** How long a service may take to save its tests before it is killed. */
export const STOP_TIMEOUT_SECONDS = 300;
/** How long after a failure a service is started again. */
export const RESTART_SECONDS = 10;
export const OWNER_ONLY = 0o600;

export interface Program {
	/** The absolute path of the executable, and its arguments. */
	readonly command: readonly [string, ...string[]];
	readonly workingFolder: string;
	/** The service's PATH, which it needs to find Python and the --on-prime command. */
	readonly searchPath: string;
}

/** Controls one service. The methods throw CommandError if the system refuses. */
export interface ServiceManager {
	readonly definitionFile: string;
	readonly encoding: BufferEncoding;
	/** The file in which the service reports its state (report.ts). */
	readonly reportFile: string;
	/** Where to find the service's log. Shown to the user after "Log: ". */
	readonly log: string;
	/** Tells the user how to restart the service. */
	readonly howToRestart: string;
	/**
	 * Returns the text of the service's definition file, such as a systemd unit. Throws CommandError if the system cannot
	 * use one of the paths.
	 */
	definitionOf(program: Program): string;
	/** Makes sure that this user can have a service, before anything is written. */
	prepare?(): void | Promise<void>;
	/** Registers the definition file, and asks the system to start the service. */
	register(): void;
	/** Stops the service if it is running, waits for it to exit, and deletes its definition file. */
	remove(): void | Promise<void>;
	/** Returns a sentence that tells the user when the system starts the service. */
	describeStart(): string;
	/** Any reason why the system will not start the service as it should. Completes the sentence "The service ...". */
	findStartProblem?(): string | undefined;
	/** The service's process id: 0 if it is not running, undefined if the system does not report it. */
	mainPid?(): number | undefined;
	/** Whether the manager is about to start the service again. */
	isRestarting?(): boolean;
	/** Lowers the service's CPU priority. Called by the service itself once it has started. */
	lowerPriority?(): void;
}

/** Runs a system tool such as systemctl, and returns its stdout. Throws CommandError with its message if it fails. */
export function runTool(tool: string, args: readonly string[], env: NodeJS.ProcessEnv = process.env): string {
	const { error, status, stdout, stderr } = spawnSync(tool, args, { encoding: "utf8", env, windowsHide: true });
	if (status === 0) return stdout.trim();
	const reason = error?.message ?? (stderr.trim() || `exit code ${status}`);
	throw new CommandError(`${tool} ${args.join(" ")} failed: ${reason}`);
}

/** Whether the text contains control characters or noncharacters, which would not survive in an XML file. */
export function isUnfitForXml(text: string): boolean {
	return /[\p{Cc}\p{Noncharacter_Code_Point}]/u.test(text);
}

export function escapeXml(text: string): string {
	return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}
