// `gimps-node judge`: a black-box conformance test for a node that a user has written, in any language. The rules are
// listed in checks.ts. They are grouped into trials: test scenarios (levels/) that run in parallel, each against its
// own copy of the node, over TCP. Whatever the node does, each trial ends within a fixed time, and then stops its copy
// of the node.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createPortAllocator } from "../../platform/free-ports.ts";
import { type Check, type CheckId, CHECKS, TRIALS } from "./checks.ts";
import { type Entry, explainInvalid, messageOf } from "./conversation.ts";
import type { NodeUnderTest } from "./dependencies.ts";
import * as messages from "./levels/messages.ts";
import * as peers from "./levels/peers.ts";
import * as primes from "./levels/primes.ts";
import { StartQueue } from "./start-queue.ts";
import { onThisMachine } from "./this-machine.ts";
import {
	assert,
	CheckFailure,
	NotReached,
	type Outcome,
	PORT_RANGE,
	PORTS_PER_TRIAL,
	Trial,
	TRIAL_TIMEOUT_MS,
} from "./trial.ts";
import type { Scenario, TrialOptions } from "./trial.ts";

type TrialName = Exclude<keyof typeof TRIALS, "always">;
type InvariantId = keyof typeof TRIALS.always;

const SCENARIOS: Readonly<Record<TrialName, Scenario>> = { ...messages, ...peers, ...primes };

/**
 * The checks that have no trial of their own. They apply to the lines that the node has sent in each trial, and are
 * evaluated at the end.
 */
const INVARIANTS: Readonly<Record<InvariantId, (sent: readonly Entry[], nodeId: number) => void>> = {
	lines: (sent) => {
		for (const entry of sent) assert(entry.parsed?.kind !== "fault", explainInvalid(entry), entry);
	},
	"own-id": (sent, id) => {
		for (const entry of sent) {
			assert((messageOf(entry)?.msg_forwarder ?? id) === id, `msg_forwarder is not ${id}, its port`, entry);
		}
	},
	// Checks that msg_id increases on each link; the order across links is unknown. PRIMEs are skipped, since a forwarded
	// one keeps its original msg_id.
	counter: (sent) => {
		const pingsAndPongs = sent.filter((entry) => ["PING", "PONG"].includes(messageOf(entry)?.msg_type ?? ""));
		for (const entries of Map.groupBy(pingsAndPongs, ({ link }) => link).values()) {
			const ids = entries.map((entry) => messageOf(entry)!.msg_id);
			const index = ids.findIndex((id, i) => i > 0 && id <= ids[i - 1]!);
			assert(index < 0, `msg_id ${ids[index]} comes after ${ids[index - 1]}`, entries[index - 1], entries[index]);
		}
	},
};

interface JudgeOptions extends Omit<TrialOptions, "firstPort" | "inTurn"> {
	/** The command that starts the node. May contain {port}, {peers} and {folder}. */
	readonly command: readonly string[];
	readonly signal: AbortSignal;
	/** The checks to report. They determine which trials are run. */
	readonly checks: readonly CheckId[];
	/** Called if the command cannot rebuild the program while it runs, so that the trials must run one at a time. */
	readonly onProgramInUse: () => void;
}

export interface Verdict {
	readonly checks: readonly (Check & { readonly id: CheckId; readonly outcome: Outcome })[];
	/**
	 * The processes of the user's node from each test scenario in which a check (other than the INVARIANTS) did not pass.
	 */
	readonly failedNodes: readonly NodeUnderTest[];
}

export async function judge(options: JudgeOptions): Promise<Verdict> {
	const outcomes = new Map<CheckId, Outcome>();
	/** Records and reports a check's outcome, unless it already has one. */
	const setOutcome = (id: CheckId, outcome: Outcome): void => {
		if (outcomes.has(id)) return;
		outcomes.set(id, outcome);
		if (options.checks.includes(id)) options.onOutcome(id, outcome);
	};

	const wantedChecks = (name: keyof typeof TRIALS): CheckId[] => options.checks.filter((id) => id in TRIALS[name]);
	const invariants = wantedChecks("always") as InvariantId[];
	const names = trialsNeededFor(options.checks);
	const starts = new StartQueue(options.onProgramInUse);
	const ports = createPortAllocator(PORTS_PER_TRIAL, PORT_RANGE);
	const folder = mkdtempSync(join(tmpdir(), "gimps-judge-"));

	try {
		// Each trial gets its own range of consecutive ports.
		const firstPorts: number[] = [];
		while (firstPorts.length < names.length) firstPorts.push(await ports.row());

		const running = names.map(async (name, index) => {
			const ids = wantedChecks(name);
			// Stop the scenario as soon as all requested checks have an outcome. If INVARIANTS were requested too, let it
			// finish, since they examine every message.
			const done = new AbortController();
			const onOutcome = (id: CheckId, outcome: Outcome): void => {
				setOutcome(id, outcome);
				if (invariants.length === 0 && ids.every((wanted) => outcomes.has(wanted))) done.abort();
			};

			const trialOptions = { ...options, firstPort: firstPorts[index]!, onOutcome };
			const { trial, reason } = await runTrial(
				SCENARIOS[name],
				trialOptions,
				mkdtempSync(join(folder, "node-")),
				done.signal,
				starts,
			);
			// Mark the trial's remaining checks as not reached. setOutcome() ignores those that already have an outcome.
			for (const id of ids) setOutcome(id, { is: "not reached", reason });
			return trial;
		});

		// Even if one trial rejects, the others must have stopped their nodes before this function returns.
		await Promise.allSettled(running);
		const trials = await Promise.all(running);
		for (const id of invariants) setOutcome(id, checkInvariant(id, trials));

		const failedTrials = trials.filter((_, index) =>
			wantedChecks(names[index]!).some((id) => outcomes.get(id)!.is !== "passed"),
		);
		const checks = options.checks.map((id) => ({ id, ...CHECKS[id], outcome: outcomes.get(id)! }));
		return { checks, failedNodes: failedTrials.flatMap(({ processes }) => processes) };
	} finally {
		ports.close();
		rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
	}
}

/**
 * Selects the trials to run. If only invariants are wanted, all trials are needed, so that there are messages to
 * examine.
 */
function trialsNeededFor(checks: readonly CheckId[]): TrialName[] {
	const all = Object.keys(SCENARIOS) as TrialName[];
	const needed = all.filter((name) => checks.some((id) => id in TRIALS[name]));
	return needed.length > 0 ? needed : all;
}

/**
 * Runs one trial and stops its node. The returned `reason` explains why any remaining checks were not reached. Rejects
 * if the judge is interrupted.
 */
async function runTrial(
	scenario: Scenario,
	options: JudgeOptions & TrialOptions,
	folder: string,
	done: AbortSignal,
	starts: StartQueue,
) {
	const { command, signal } = options;
	const timeout = new AbortController();
	let timer: NodeJS.Timeout | undefined;

	// Waiting for other trials does not count against the time limit, and a start has a limit of its own.
	const inTurn: StartQueue["run"] = async (start) => {
		clearTimeout(timer);
		const result = await starts.run(start);
		timer = setTimeout(() => timeout.abort(), TRIAL_TIMEOUT_MS);
		return result;
	};

	const dependencies = onThisMachine(command, folder, AbortSignal.any([signal, timeout.signal, done]));
	const trial = new Trial({ ...options, inTurn }, dependencies);
	let reason = "the trial ended early";
	try {
		await scenario(trial);
	} catch (error) {
		signal.throwIfAborted();
		if (timeout.signal.aborted) {
			reason = `the trial took more than ${TRIAL_TIMEOUT_MS / 1_000} s`;
		} else if (error instanceof NotReached) {
			reason = error.message;
		} else if (error instanceof Error && "syscall" in error) {
			reason = `the node ${trial.process.ending ?? `is unreachable: ${error.message}`}`;
		} else if (!done.aborted) {
			throw error;
		}
	} finally {
		clearTimeout(timer);
		await trial.stop();
	}

	return { trial, reason };
}

function checkInvariant(id: InvariantId, trials: readonly Trial[]): Outcome {
	const sentIn = (trial: Trial): Entry[] =>
		trial.conversation.entries.filter(({ by, what }) => by === "node" && what === "says");
	if (trials.every((trial) => sentIn(trial).length === 0)) {
		return { is: "not reached", reason: "the node never sent anything" };
	}

	try {
		for (const trial of trials) INVARIANTS[id](sentIn(trial), trial.id);
		return { is: "passed" };
	} catch (error) {
		if (!(error instanceof CheckFailure)) throw error;
		return { is: "failed", reason: error.message, conversation: error.evidence };
	}
}
