// Runs the owner's commands --on-prime and --on-warning, for a node and for `gimps-node work`. An alert counts as sent
// only when its command has succeeded. Until then it is retried, and a restart may repeat it but never loses it.
import { spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { isKnownMersenne } from "../common/known-primes.ts";
import { sanitize } from "../common/printable-name.ts";
import { stderrForProgram } from "../platform/messages.ts";
import type { NodeWarningKind, WorkWarningKind } from "../status/warning-kinds.ts";
import type { Answer } from "./channel.ts";
import { readMarker, setMarker } from "./markers.ts";

/** Time is counted in checks, so that it stands still while the machine sleeps. */
const CHECK_INTERVAL_MS = 10_000;
/** How many checks a warning must last, or stay away to have cleared: two minutes. */
const CHECKS_TO_LAST = 12;
/** A lost connection must last ten minutes, which allows for a reboot at the other end. */
const CHECKS_TO_LAST_OFFLINE = 60;
/** The wait after a failure doubles from half a minute to an hour. */
const RETRY_CHECKS = { min: 3, max: 360 };
/** A command may fail on purpose for a known prime, as `$GIMPS_IS_NEW && mail` does. */
const MAX_RUNS_FOR_KNOWN_PRIME = 5;
/** A warning that was sent twice within a day is flapping, and has to wait an hour. */
const FLAPPING = { withinMs: 86_400_000, waitMs: 3_600_000 };
/** A hanging --on-warning is ended, so that it can be retried. --on-prime may take days, to verify the prime. */
const WARNING_TIMEOUT_MS = 600_000;
/** Less than the time for which a command waits for its answer (channel.ts). */
const TEST_WAIT_SECONDS = 15;
const TEST_VARIABLES = {
	"on-prime": { GIMPS_EXPONENT: "TEST", GIMPS_IS_NEW: "false" },
	"on-warning": { GIMPS_WARNING_KIND: "test", GIMPS_WARNING: "TEST from gimps-node test-alerts: nothing is wrong." },
};
const SUCCESS = "exit code 0";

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

type Hook = keyof typeof TEST_VARIABLES;
type Variables = Readonly<Record<string, string>>;

interface AlertOptions {
	readonly config: Readonly<Record<Hook, string | null>> & { readonly timerScale?: number | undefined };
	/** The data folder, where marker files record the sent warnings and the unsent primes. */
	readonly folder: string;
	/**
	 * Returns the sentences of the current warnings, and how many of them belong to each kind, in the same order. A kind
	 * that is left out counts as unchanged.
	 */
	readonly read: () => { readonly texts: readonly string[]; readonly counts: Readonly<Record<string, number>> };
	/** `exponent` is set for --on-prime. */
	readonly onFailure: (reason: string, exponent?: number) => void;
}

interface Trouble {
	/** How many cases the owner knows of. Each silent member is a case, and any other trouble is a single one. */
	sent: number;
	/** When the last two alerts were sent, in Unix milliseconds. */
	times: readonly number[];
	/** How many checks in a row have found more cases than were sent, or fewer. */
	checks: { more: number; fewer: number };
}

interface Delivery {
	readonly hook: Hook;
	runs: number;
	/** Infinity while the command runs. */
	checksToWait: number;
	failure?: string;
}

export class Alerts {
	readonly #options: AlertOptions;
	readonly #troubles = new Map<string, Trouble>();
	/** The alerts that have not succeeded yet, by trouble or exponent. */
	readonly #deliveries = new Map<string | number, Delivery>();
	readonly #unsentPrimes: Set<number>;
	#timer: NodeJS.Timeout | undefined;

	constructor(options: AlertOptions) {
		this.#options = options;
		this.#unsentPrimes = new Set(readMarker(options.folder, "unsent-primes")?.map(Number));
	}

	/** The warnings about commands that have failed. */
	get failures(): string[] {
		const failed = [...this.#deliveries.values()].filter(({ failure }) => failure !== undefined);
		return [...new Set(failed.map((each) => `The --${each.hook} command failed (${each.failure}), and is retried.`))];
	}

	start(): void {
		const { timerScale = 1 } = this.#options.config;
		this.#timer = setInterval(() => this.#check(), CHECK_INTERVAL_MS * timerScale).unref();
	}

	stop(): void {
		clearInterval(this.#timer);
	}

	onPrime(exponent: number): void {
		if (!this.#options.config["on-prime"]) return;

		this.#unsentPrimes.add(exponent);
		this.#storeUnsentPrimes();
		void this.#sendPrime(exponent);
	}

	/** Runs both commands with a test message. The answer is a refusal unless there is a command, and none fails. */
	async test(): Promise<Answer> {
		const tryOut = async (hook: Hook): Promise<string> => {
			const command = this.#options.config[hook];
			if (!command) return "not set";
			const late = sleep(1_000 * TEST_WAIT_SECONDS, `still running after ${TEST_WAIT_SECONDS} s`, { ref: false });
			return Promise.race([run(command, TEST_VARIABLES[hook]), late]);
		};
		const ends = await Promise.all([tryOut("on-prime"), tryOut("on-warning")]);

		const isWorking = ends.includes(SUCCESS) && ends.every((end) => end === SUCCESS || end === "not set");
		return { lines: [`--on-prime: ${ends[0]}`, `--on-warning: ${ends[1]}`], isRefused: !isWorking };
	}

	#check(): void {
		const { config, read } = this.#options;
		for (const delivery of this.#deliveries.values()) delivery.checksToWait--;
		for (const exponent of config["on-prime"] ? this.#unsentPrimes : []) void this.#sendPrime(exponent);
		if (!config["on-warning"]) return;

		const { texts, counts } = read();
		const rest = [...texts];
		const warnings = Object.entries(counts).map(([kind, count]) => ({ kind, texts: rest.splice(0, count) }));
		for (const [name, related] of Map.groupBy(warnings, ({ kind }) => SAME_TROUBLE.get(kind) ?? kind)) {
			const warning = related.find((each) => each.texts.length > 0) ?? related[0]!;
			if (name !== "alert_failed") void this.#checkTrouble(name, warning.kind, warning.texts);
		}
	}

	async #checkTrouble(name: string, kind: string, texts: readonly string[]): Promise<void> {
		const { folder, config } = this.#options;
		const { timerScale = 1 } = config;
		const trouble = this.#troubles.get(name) ?? readTrouble(folder, name);
		this.#troubles.set(name, trouble);
		const record = (sent: number, times: readonly number[]): void => {
			Object.assign(trouble, { sent, times });
			setMarker(folder, `warned-${name}`, true, [sent, ...times].map(String));
		};

		const cases = name === "member_silent" ? texts.length : Math.min(texts.length, 1);
		const { more, fewer } = trouble.checks;
		trouble.checks = { more: cases > trouble.sent ? more + 1 : 0, fewer: cases < trouble.sent ? fewer + 1 : 0 };
		if (trouble.checks.fewer >= CHECKS_TO_LAST) record(cases, trouble.times);
		if (cases <= trouble.sent && this.#deliveries.get(name)?.checksToWait !== Infinity) this.#deliveries.delete(name);
		if (trouble.checks.more < (name === "no_peers" ? CHECKS_TO_LAST_OFFLINE : CHECKS_TO_LAST)) return;

		const [last = Infinity, before = Infinity] = trouble.times.map((time) => Math.abs(Date.now() - time) / timerScale);
		if (before < FLAPPING.withinMs && last < FLAPPING.waitMs) return;

		const variables = { GIMPS_WARNING_KIND: kind, GIMPS_WARNING: sanitize(texts.join(" ")) };
		if (await this.#send(name, "on-warning", variables)) record(cases, [Date.now(), ...trouble.times.slice(0, 1)]);
	}

	async #sendPrime(exponent: number): Promise<void> {
		const isNew = !isKnownMersenne(exponent);
		const variables = { GIMPS_EXPONENT: String(exponent), GIMPS_IS_NEW: String(isNew) };
		const isSent = await this.#send(exponent, "on-prime", variables);
		if (!isSent && (isNew || (this.#deliveries.get(exponent)?.runs ?? 0) < MAX_RUNS_FOR_KNOWN_PRIME)) return;

		this.#deliveries.delete(exponent);
		this.#unsentPrimes.delete(exponent);
		this.#storeUnsentPrimes();
	}

	#storeUnsentPrimes(): void {
		const lines = [...this.#unsentPrimes].filter((exponent) => !isKnownMersenne(exponent)).map(String);
		setMarker(this.#options.folder, "unsent-primes", lines.length > 0, lines);
	}

	/** Runs the command, unless it is running or backing off. Resolves with whether it has now succeeded. */
	async #send(subject: string | number, hook: Hook, variables: Variables): Promise<boolean> {
		const delivery = this.#deliveries.get(subject) ?? { hook, runs: 0, checksToWait: 0 };
		if (delivery.checksToWait > 0) return false;

		delivery.checksToWait = Infinity;
		this.#deliveries.set(subject, delivery);
		const signal = hook === "on-warning" ? AbortSignal.timeout(WARNING_TIMEOUT_MS) : undefined;
		const end = await run(this.#options.config[hook]!, variables, signal);
		if (end === SUCCESS) return this.#deliveries.delete(subject);

		delivery.failure = end;
		delivery.checksToWait = Math.min(RETRY_CHECKS.min * 2 ** delivery.runs++, RETRY_CHECKS.max);
		this.#options.onFailure(end, typeof subject === "number" ? subject : undefined);
		return false;
	}
}

/** An empty marker, as on a full disk, stands for one case. */
function readTrouble(folder: string, name: string): Trouble {
	const [sent = 1, ...times] = readMarker(folder, `warned-${name}`)?.map((line) => Number(line) || 0) ?? [0];
	return { sent, times, checks: { more: 0, fewer: 0 } };
}

/** Resolves with how the command has ended. It may outlive this process. */
function run(command: string, variables: Variables, signal?: AbortSignal): Promise<string> {
	return new Promise<string>((resolve, reject) => {
		// The command's output goes to stderr, because stdout carries the log or the results.
		const output = stderrForProgram();
		const env = { ...process.env, ...variables };
		const child = spawn(command, { shell: true, env, stdio: ["ignore", output, output], windowsHide: true, signal });
		if (output !== 2) output.destroy();

		child.on("error", reject).on("exit", (code, killedBy) => resolve(killedBy ?? `exit code ${code}`));
		child.unref();
	}).catch((error: Error) => (signal?.aborted === true ? "timed out" : error.message));
}
