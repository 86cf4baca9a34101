// Runs the owner's commands --on-prime and --on-warning, for a node and for `gimps-node work`.
import { spawn } from "node:child_process";
import { isKnownMersenne } from "../common/known-primes.ts";
import { sanitize } from "../common/printable-name.ts";
import { stderrForProgram } from "../platform/messages.ts";
import type { NodeWarningKind, WorkWarningKind } from "../status/warning-kinds.ts";
import { hasMarker, setMarker } from "./markers.ts";

type OnFailure = (reason: string) => void;

/** Time is counted in checks, so that it stands still while the machine sleeps. */
const CHECK_INTERVAL_MS = 10_000;
/** How many checks a warning must last, or stay away to have cleared: two minutes. */
const CHECKS_TO_LAST = 12;
/** A lost connection must last ten minutes, which allows for a reboot at the other end. */
const CHECKS_TO_LAST_OFFLINE = 60;
/** A restart forgets recent failures, so a warning that an earlier run announced must stay away for an hour. */
const CHECKS_TO_CLEAR_AFTER_RESTART = 360;

/** One cause, such as a full disk, raises several kinds of warnings. Those count as the kind that they map to. */
const SAME_TROUBLE: ReadonlyMap<string, string> = new Map<NodeWarningKind | WorkWarningKind, NodeWarningKind>([
	["save_failed", "storage_failing"],
	["proof_failed", "storage_failing"],
	["proof_disk_full", "storage_failing"],
	["status_unwritable", "storage_failing"],
	["computation_failed", "hung"],
	["stalled", "hung"],
	["unstable_link", "no_peers"],
]);

export function runOnPrime(command: string | null, exponent: number, onFailure: OnFailure): void {
	run(command, { GIMPS_EXPONENT: String(exponent), GIMPS_IS_NEW: String(!isKnownMersenne(exponent)) }, onFailure);
}

interface WarningAlertOptions {
	readonly command: string | null;
	/** The data folder, where a marker file records each announced warning until it clears. */
	readonly folder: string;
	readonly timerScale?: number | undefined;
	/** Returns the sentences of the current warnings, and how many of them belong to each kind, in the same order. */
	readonly read: () => { readonly texts: readonly string[]; readonly counts: Readonly<Record<string, number>> };
	readonly onFailure: OnFailure;
}

/** Runs the command once when a kind of warning has lasted, and again only after it has cleared. */
export class WarningAlerts {
	readonly #options: WarningAlertOptions;
	/** For each trouble: whether it was announced, and how many checks in a row must still say otherwise. */
	readonly #states = new Map<string, { isAnnounced: boolean; checksLeft: number }>();
	#timer: NodeJS.Timeout | undefined;

	constructor(options: WarningAlertOptions) {
		this.#options = options;
	}

	start(): void {
		const { command, timerScale = 1 } = this.#options;
		if (command) this.#timer = setInterval(() => this.#check(), CHECK_INTERVAL_MS * timerScale).unref();
	}

	stop(): void {
		clearInterval(this.#timer);
	}

	#check(): void {
		const { texts, counts } = this.#options.read();
		const rest = [...texts];
		const warnings = Object.entries(counts).map(([kind, count]) => ({ kind, texts: rest.splice(0, count) }));

		for (const [trouble, related] of Map.groupBy(warnings, ({ kind }) => SAME_TROUBLE.get(kind) ?? kind)) {
			const warning = related.find((each) => each.texts.length > 0);
			if (!this.#hasChanged(trouble, warning !== undefined)) continue;

			setMarker(this.#options.folder, `warned-${trouble}`, warning !== undefined);
			if (warning === undefined) continue;

			const variables = { GIMPS_WARNING_KIND: warning.kind, GIMPS_WARNING: sanitize(warning.texts.join(" ")) };
			run(this.#options.command, variables, this.#options.onFailure);
		}
	}

	/** Counts one check. Returns true if the trouble has now lasted, or has cleared. */
	#hasChanged(trouble: string, isPresent: boolean): boolean {
		const checksToLast = trouble === "no_peers" ? CHECKS_TO_LAST_OFFLINE : CHECKS_TO_LAST;
		if (!this.#states.has(trouble)) {
			const isAnnounced = hasMarker(this.#options.folder, `warned-${trouble}`);
			this.#states.set(trouble, {
				isAnnounced,
				checksLeft: isAnnounced ? CHECKS_TO_CLEAR_AFTER_RESTART : checksToLast,
			});
		}

		const state = this.#states.get(trouble)!;
		if (isPresent !== state.isAnnounced && --state.checksLeft > 0) return false;

		this.#states.set(trouble, { isAnnounced: isPresent, checksLeft: isPresent ? CHECKS_TO_LAST : checksToLast });
		return isPresent !== state.isAnnounced;
	}
}

/** Starts the command, if there is one, and does not wait for it. It may outlive this process. */
function run(command: string | null, variables: Readonly<Record<string, string>>, onFailure: OnFailure): void {
	if (command === null || command === "") return;

	try {
		// The command's output goes to stderr, because stdout carries the log or the results.
		const output = stderrForProgram();
		const env = { ...process.env, ...variables };
		const child = spawn(command, { shell: true, env, stdio: ["ignore", output, output], windowsHide: true });
		if (output !== 2) output.destroy();

		child.on("error", ({ message }) => onFailure(message));
		child.on("exit", (code, signal) => {
			if (code !== 0) onFailure(signal ?? `exit code ${code}`);
		});
		child.unref();
	} catch (error) {
		onFailure((error as Error).message);
	}
}
