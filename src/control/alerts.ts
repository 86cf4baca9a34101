// Runs the owner's commands --on-prime and --on-warning, for a node and for `gimps-node work`. An alert counts as sent
// only when its command has succeeded. Until then it is retried, and a restart may repeat it but never loses it.
import { accessSync, constants } from "node:fs";
import { backoffDelay } from "../common/backoff.ts";
import { attempt } from "../common/attempt.ts";
import { isKnownMersenne } from "../common/known-primes.ts";
import { sanitize } from "../common/printable-name.ts";
import type { NodeConfig } from "../options/options.ts";
import type { NodeWarningKind, WorkWarningKind } from "../status/warning-kinds.ts";
import type { Answer } from "./channel.ts";
import { readMarker, setMarker } from "./markers.ts";
import { runInShell } from "./shell-command.ts";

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
const TEST_TIMEOUT_MS = 15_000;
const TEST_VARIABLES = {
	"on-prime": { GIMPS_EXPONENT: "TEST", GIMPS_IS_NEW: "false" },
	"on-warning": { GIMPS_WARNING_KIND: "test", GIMPS_WARNING: "TEST from gimps-node test-alerts: nothing is wrong." },
};
const SUCCESS = "exit code 0";

type Kind = NodeWarningKind | WorkWarningKind;

const WRITE_FAILURES: readonly Kind[] = ["storage_failing", "save_failed", "status_unwritable"];
/**
 * One cause, such as a full disk, raises several kinds of warnings. A warning is not sent if it begins together with one
 * of the kinds that it maps to. Those are at least as bad, and the worst comes first.
 */
const CAUSES: ReadonlyMap<string, readonly string[]> = new Map<Kind, readonly Kind[]>([
	...WRITE_FAILURES.map((kind) => [kind, WRITE_FAILURES] as const),
	["proof_failed", WRITE_FAILURES],
	["proof_disk_full", [...WRITE_FAILURES, "proof_failed"]],
	["computation_failed", ["hung"]],
	["unstable_link", ["no_peers"]],
]);
/** Warnings this far apart still begin together, because a full disk shows in each file only at its next write. */
const TOGETHER_MS = 1_800_000;
/** These kinds repeat one trouble for each test or peer that it affects. Every other sentence is a case of its own. */
const ONE_CASE: ReadonlySet<string> = new Set<Kind>(["proof_disk_full", "unstable_link"]);
const OFFLINE: ReadonlySet<string> = new Set<Kind>(["no_peers", "unstable_link"]);

type Hook = keyof typeof TEST_VARIABLES;
type Variables = Readonly<Record<string, string>>;

interface AlertOptions {
	readonly config: Readonly<Record<Hook, string | null>> & Pick<NodeConfig, "timerScale" | "commandFolders">;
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
	/** How many cases the owner knows of. For example, each dead card is a case. */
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
	/** The alerts that have not succeeded yet, by kind or exponent. */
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
		const tryOut = async (hook: Hook): Promise<string> =>
			this.#options.config[hook] ? this.#run(hook, TEST_VARIABLES[hook], TEST_TIMEOUT_MS) : "not set";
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
		for (const [kind, count] of Object.entries(counts)) {
			const ofKind = rest.splice(0, count);
			if (kind !== "alert_failed") void this.#checkTrouble(kind, ofKind);
		}
	}

	async #checkTrouble(kind: string, texts: readonly string[]): Promise<void> {
		const trouble = this.#troubleOf(kind);
		const record = (sent: number, times = trouble.times): void => {
			Object.assign(trouble, { sent, times });
			setMarker(this.#options.folder, `warned-${kind}`, true, [sent, ...times].map(String));
		};

		const cases = ONE_CASE.has(kind) ? Math.min(texts.length, 1) : texts.length;
		const { more, fewer } = trouble.checks;
		trouble.checks = { more: cases > trouble.sent ? more + 1 : 0, fewer: cases < trouble.sent ? fewer + 1 : 0 };
		if (trouble.checks.fewer >= CHECKS_TO_LAST) record(cases);
		if (cases <= trouble.sent && this.#deliveries.get(kind)?.checksToWait !== Infinity) this.#deliveries.delete(kind);
		if (trouble.checks.more < (OFFLINE.has(kind) ? CHECKS_TO_LAST_OFFLINE : CHECKS_TO_LAST)) return;

		// Leave the alert to a cause that has just been sent, and wait for a worse one that may be about to be.
		const causes = CAUSES.get(kind) ?? [];
		const worse = causes.includes(kind) ? causes.slice(0, causes.indexOf(kind)) : causes;
		const isJustSent = ({ sent, times }: Trouble): boolean => sent > 0 && this.#ageOf(times[0]) < TOGETHER_MS;
		if (causes.some((cause) => isJustSent(this.#troubleOf(cause)))) return record(cases);
		if (worse.some((cause) => this.#troubleOf(cause).checks.more > 0)) return;

		const [last, before] = trouble.times;
		if (this.#ageOf(before) < FLAPPING.withinMs && this.#ageOf(last) < FLAPPING.waitMs) return;

		const variables = { GIMPS_WARNING_KIND: kind, GIMPS_WARNING: sanitize(texts.join(" ")) };
		if (await this.#send(kind, "on-warning", variables)) record(cases, [Date.now(), ...trouble.times.slice(0, 1)]);
	}

	#troubleOf(kind: string): Trouble {
		if (!this.#troubles.has(kind)) this.#troubles.set(kind, readTrouble(this.#options.folder, kind));
		return this.#troubles.get(kind)!;
	}

	#ageOf(time = Infinity): number {
		return Math.abs(Date.now() - time) / (this.#options.config.timerScale ?? 1);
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
		const end = await this.#run(hook, variables, hook === "on-warning" ? WARNING_TIMEOUT_MS : undefined);
		if (end === SUCCESS) return this.#deliveries.delete(subject);

		delivery.failure = end;
		delivery.checksToWait = backoffDelay(delivery.runs++, RETRY_CHECKS);
		this.#options.onFailure(end, typeof subject === "number" ? subject : undefined);
		return false;
	}

	#run(hook: Hook, variables: Variables, timeoutMs: number | undefined): Promise<string> {
		const { config, folder } = this.#options;
		const given = config.commandFolders?.[hook];
		// The loss of its folder must not silence a command that needs no file there.
		const isLost = given !== undefined && attempt(() => accessSync(given, constants.X_OK), null) === null;
		const launch = { variables, timeoutMs, cwd: isLost ? folder : given };
		return runInShell(config[hook]!, launch).catch((error: Error) => error.message);
	}
}

/** An empty marker, as on a full disk, stands for one case. */
function readTrouble(folder: string, kind: string): Trouble {
	const [sent = 1, ...times] = readMarker(folder, `warned-${kind}`)?.map((line) => Number(line) || 0) ?? [0];
	return { sent, times, checks: { more: 0, fewer: 0 } };
}
