// Does one scenario's work as a compute process does, in which one bit flips. The work may also be
// stopped or killed once, and is then continued from the files.
import { cpSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { StageOne } from "../../../src/engine/factoring/stage-one.ts";
import { StageTwo } from "../../../src/engine/factoring/stage-two.ts";
import { type Capabilities, findCapabilities } from "../../../src/engine/process/capabilities.ts";
import { checkResult } from "../../../src/engine/process/check-result.ts";
import type { ComputeSettings, Report, WorkOrder, WorkResult } from "../../../src/engine/process/messages.ts";
import { createOrderRunner } from "../../../src/engine/process/order-runner.ts";
import { Tasks } from "../../../src/engine/process/tasks.ts";
import { Prover } from "../../../src/engine/proof/prover.ts";
import { ResidueStore } from "../../../src/engine/proof/residue-store.ts";
import { SaveStore } from "../../../src/engine/saves/saves.ts";
import { StageSave } from "../../../src/engine/saves/stage-save.ts";
import { GerbiczSequence } from "../../../src/engine/sequence/gerbicz.ts";
import { LaneSequences } from "../../../src/engine/sequence/lane-sequences.ts";
import { LucasLehmer } from "../../../src/engine/sequence/lucas-lehmer.ts";
import { ProbablePrime } from "../../../src/engine/sequence/prp.ts";
import { Sequence } from "../../../src/engine/sequence/sequence.ts";
import { BigIntSquarer } from "../../../src/engine/squaring/bigint-squarer.ts";
import { LaneSquarer, TransformSquarer } from "../../../src/engine/squaring/transform-squarer.ts";
import { TuningPolicy } from "../../../src/engine/squaring/tuning-policy.ts";
import { seeded } from "../reference.ts";
import { targetsOnDisk } from "./disk-faults.ts";
import { type Target, Watcher } from "./moments.ts";
import type { Aim } from "./protections.ts";
import { mistakeIn, type Scenario } from "./scenarios.ts";

export interface RunOutcome {
	/** Where and when the bit flipped. */
	readonly fault: string;
	readonly end: "unaffected" | "repaired" | "withheld" | "wrong";
	readonly details: string;
}

/** As the pool (create-engine.ts), this gives up after so many processes. */
const MAX_PROCESSES = 5;
/** A run that takes this many times as long as without a fault counts as endless, and so as wrong. */
const MAX_REPETITIONS = 30;
/** The engine's clock advances by this much at each reading, so a seed repeats its steps and saves. */
const TICK_MS = 0.1;
const SETTINGS = {
	threads: 1,
	workers: 1,
	nice: 0,
	throttle: 100,
	kernel: "wasm-128",
	saveIntervalMs: 4,
	saveBytesPerDay: Number.POSITIVE_INFINITY,
	memoryBytes: 2 ** 20,
	slotShare: 1,
	crashCount: 1,
	dataDir: null,
} satisfies ComputeSettings;

const SEQUENCES = [Sequence, GerbiczSequence, ProbablePrime, LucasLehmer, StageOne, StageTwo, LaneSequences];

export class FaultyRuns {
	readonly #watcher = new Watcher([
		...SEQUENCES,
		BigIntSquarer,
		TransformSquarer,
		LaneSquarer,
		Prover,
		ResidueStore,
		SaveStore,
		StageSave,
	]);
	readonly #dataDir: string;
	readonly #copy: string;
	#capabilities: Capabilities | undefined;
	/** The moments of each scenario without a fault. */
	readonly #moments = new Map<Scenario, string[]>();
	#tasks = new Tasks();
	#isKilled = false;

	constructor(folder: string) {
		this.#dataDir = join(folder, "data");
		this.#copy = join(folder, "copy");
		let ticks = 0;
		process.uptime = () => (ticks++ * TICK_MS) / 1_000;
		TuningPolicy.prototype.prepareFor = () => Promise.resolve();
	}

	async run(scenario: Scenario, seed: number): Promise<RunOutcome> {
		const moments = await this.#momentsOf(scenario);
		const random = seeded(seed);
		const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)]!;
		// Each kind of moment and each piece of state is equally likely, however brief or small it is.
		const pickByName = <T>(list: readonly T[], nameOf: (item: T) => string): T =>
			pick(pick([...Map.groupBy(list, nameOf).values()]));
		const flipAt = pickByName([...moments.keys()], (index) => moments[index]!);
		const isOnDisk = random() < 0.25;

		// A damaged file matters most if the process ends before it writes the next one.
		const stopAt = isOnDisk ? flipAt + 1 : Math.floor(random() * 2 * moments.length);
		const isKill = isOnDisk || random() < 0.5;
		let fault = "no fault";
		let count = 0;
		const outcome = await this.#work(scenario, seed, (moment) => {
			if (count >= flipAt && fault === "no fault") {
				const files = isOnDisk ? targetsOnDisk(this.#dataDir, scenario.group === "PRP") : [];
				const targets: Target[] = files.length > 0 ? files : this.#watcher.targets();
				// At the first moments there may be no state yet.
				const target = targets.length > 0 ? pickByName(targets, ({ name }) => name) : undefined;
				target?.flip(random);
				if (target !== undefined) fault = `${target.name} at "${moment}"`;
			}

			if (count++ === stopAt) this.#stop(isKill);
			if (count > MAX_REPETITIONS * moments.length) throw new Error("it does not end");
		});
		if (count > MAX_REPETITIONS * moments.length) return { fault, ...outcome, end: "wrong" };

		return { fault, ...outcome };
	}

	/** Like run(), but the moment and the piece of state are drawn from those that the aim allows. */
	async runAimed(
		scenario: Scenario,
		{ from, at = /./, target, stops = false }: Aim,
		seed: number,
	): Promise<RunOutcome> {
		const random = seeded(seed);
		const starts = [...(await this.#momentsOf(scenario)).entries()].filter(([, moment]) => from.test(moment));
		const [start] = starts[Math.floor(random() * starts.length)]!;

		const isOnDisk = target.source.startsWith("^file");
		let fault: string | undefined;
		let count = 0;
		const outcome = await this.#work(scenario, seed, (moment) => {
			if (count === start && (isOnDisk || stops)) this.#stop(false);
			if (count++ < start || fault !== undefined || !at.test(moment)) return;

			const all = isOnDisk ? targetsOnDisk(this.#dataDir, true) : this.#watcher.targets({ hasAllNames: true });
			const targets = all.filter(({ name }) => target.test(name));
			const chosen = targets[Math.floor(random() * targets.length)];
			chosen?.flip(random);
			fault = chosen && `${chosen.name} at "${moment}"`;
		});
		return { fault: fault ?? "no fault", ...outcome };
	}

	async #momentsOf(scenario: Scenario): Promise<string[]> {
		if (!this.#moments.has(scenario)) {
			// The first run also has the moments of the kernel's self-test.
			await this.#work(scenario, 0, () => {});
			const moments: string[] = [];
			const { end, details } = await this.#work(scenario, 0, (moment) => moments.push(moment));
			if (end !== "unaffected") throw new Error(`${scenario.name}, without a fault: ${details}`);
			this.#moments.set(scenario, moments);
		}
		return this.#moments.get(scenario)!;
	}

	/** A kill leaves the files as they are at this moment. */
	#stop(isKill: boolean): void {
		this.#isKilled = isKill;
		if (isKill) cpSync(this.#dataDir, this.#copy, { recursive: true });
		this.#tasks.close();
	}

	async #work(scenario: Scenario, seed: number, onMoment: (name: string) => void): Promise<Omit<RunOutcome, "fault">> {
		Math.random = seeded(seed + 1);
		rmSync(this.#dataDir, { recursive: true, force: true });
		mkdirSync(this.#dataDir);

		const open = new Map(scenario.orders(this.#dataDir).entries());
		const log: string[] = [];
		const mistakes: string[] = [];
		let isWithheld = false;
		for (let processes = 0; open.size > 0 && processes < MAX_PROCESSES; processes++) {
			for (const report of await this.#runProcess(open, scenario.hasFolder ?? true, onMoment, log)) {
				if (report.type === "failed") {
					log.push(report.reason);
					isWithheld = open.delete(report.id);
				}
				if (report.type !== "result") continue;
				const result: WorkResult | undefined = checkResult(open.get(report.id)!, report.result);
				if (result === undefined) {
					log.push("the pool refuses the result");
				} else {
					mistakes.push(...[mistakeIn(result, scenario.expected()[report.id]!) ?? []].flat());
					open.delete(report.id);
				}
			}
		}

		const details = [...mistakes, ...log].join("; ");
		if (mistakes.length > 0) return { end: "wrong", details };
		if (isWithheld || open.size > 0) return { end: "withheld", details };

		return { end: log.length > 0 ? "repaired" : "unaffected", details };
	}

	async #runProcess(
		orders: Map<number, WorkOrder>,
		hasFolder: boolean,
		onMoment: (name: string) => void,
		log: string[],
	): Promise<Report[]> {
		this.#capabilities ??= await findCapabilities(SETTINGS, (line) => log.push(line));
		this.#tasks = new Tasks();
		for (const [id, order] of orders) this.#tasks.add(id, structuredClone(order));

		const reports: Report[] = [];
		const send = (report: Report): void => {
			if (report.type === "log") log.push(report.line);
			if (report.type === "result") this.#watcher.see("result", report.result);
			if (!this.#isKilled) reports.push(structuredClone(report));
		};

		this.#watcher.forget();
		this.#watcher.onMoment = onMoment;

		const run = createOrderRunner(
			{ ...SETTINGS, dataDir: hasFolder ? this.#dataDir : null },
			this.#capabilities,
			this.#tasks,
			send,
			() => 1,
		);
		await run().catch((error: unknown) => log.push(`the process dies: ${String(error)}`));
		this.#watcher.onMoment = undefined;

		if (this.#isKilled) {
			rmSync(this.#dataDir, { recursive: true });
			renameSync(this.#copy, this.#dataDir);
		}

		this.#isKilled = false;
		return reports;
	}
}
