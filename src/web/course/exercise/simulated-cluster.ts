// Stands in for the server on the exercise page, which has none (standalone.tsx). It feeds the model events like those
// of a real cluster's server, and accepts the commands to start a rumour and to cut or restore a
// link. The nodes themselves are simulated in a worker (rumour-network.ts).
import { fieldsOf } from "../../../common/loose-json.ts";
import { linkKey, network } from "../../model/network.ts";
import { drafts } from "./drafts.ts";
import { FunctionWorker } from "./function-worker.ts";
import { describeFailure } from "../../../teaching/exercise/feedback.ts";
import { loadInterpreter } from "./python-files.ts";
import type { Settings } from "./rumour-network.ts";
import { describeInput } from "../../../teaching/exercise/words.ts";
import type { Report } from "./worker.ts";

export interface ClusterSettings extends Settings {
	/** Whether the nodes run the function that the visitor wrote in the exercise. */
	readonly usesVisitorsFunction: boolean;
}

/**
 * The longest time for which the page keeps showing the previous network while a new one connects, to avoid flicker.
 */
const MAX_STALE_VIEW_MS = 1_000;
/**
 * How long the simulation's worker may go without a heartbeat, for the visitor's function and for the built-in one. The
 * limits are generous because, unlike in runner.ts, a timeout is final.
 */
const MAX_SILENCE_MS = { visitors: 8_000, builtIn: 60_000 } as const;

export class SimulatedCluster {
	/** The current settings, including the links that the visitor has cut since the start. */
	settings: ClusterSettings;
	/** What is wrong, with the visitor's function or with the page; "" if nothing is. */
	error = "";
	readonly #worker: FunctionWorker;
	#phase: "starting" | "running" | "ended" = "starting";
	readonly #clearViewTimer = setTimeout(() => network.apply("nodes", []), MAX_STALE_VIEW_MS);
	/** Resolvers of the rumour commands that the worker has not answered yet, oldest first. */
	readonly #pendingRumours: ((response: Response) => void)[] = [];

	constructor(settings: ClusterSettings) {
		this.settings = settings;
		const { usesVisitorsFunction: isOwn } = settings;
		this.#worker = new FunctionWorker(isOwn ? MAX_SILENCE_MS.visitors : MAX_SILENCE_MS.builtIn, {
			onReport: (report) => this.#handleReport(report),
			onSilence: () =>
				this.#fail(
					`The nodes have stopped: ${isOwn ? "your function does not return, or " : ""}this device is too busy.`,
				),
			onCrash: (reason) => this.#fail(describeFailure({ type: "page-error", reason })),
		});
		this.#start().catch((error: Error) => this.#fail(describeFailure({ type: "page-error", reason: error.message })));
	}

	/**
	 * Handles NODE/rumour, cluster/cut/A/B and cluster/mend/A/B (which restores the link), like a POST to a real cluster.
	 */
	async post(path: string): Promise<Response> {
		const [target, action, a, b] = path.split("/");
		if (target === "cluster") {
			const link = linkKey(Number(a), Number(b));
			const otherCuts = this.settings.cut.filter((other) => other !== link);
			this.settings = { ...this.settings, cut: action === "cut" ? [...otherCuts, link] : otherCuts };
			if (this.#phase === "running") this.#worker.send({ type: "cut", links: this.settings.cut });
			return Response.json({});
		}
		if (this.#phase !== "running") return Response.json({ error: "the nodes are not running" }, { status: 503 });

		this.#worker.send({ type: "rumour", node: Number(target) });
		return new Promise((resolve) => this.#pendingRumours.push(resolve));
	}

	close(): void {
		clearTimeout(this.#clearViewTimer);
		this.#phase = "ended";
		this.#worker.terminate();
	}

	async #start(): Promise<void> {
		if (this.settings.usesVisitorsFunction && drafts.isUnfinished("exercise")) {
			return this.#fail(describeFailure({ type: "skipped" }));
		}

		const source = this.settings.usesVisitorsFunction
			? { code: drafts.code("exercise"), python: await loadInterpreter(drafts.language) }
			: null;
		// The visitor may have left this network while Python was loading.
		if (this.#phase === "ended") return;
		this.#phase = "running";
		this.#worker.send({ type: "start", settings: this.settings, source });
	}

	#handleReport(report: Report): void {
		if (report.type === "load-error" || report.type === "hang" || report.type === "page-error") {
			this.#fail(describeFailure(report));
		}

		if (report.type !== "events") return;
		clearTimeout(this.#clearViewTimer);

		const { failed } = report;
		this.error = failed === null ? "" : `Your function fails when ${describeInput(failed)}: ${failed.error!.reason}`;

		for (const [event, data] of report.events) {
			network.apply(event, data);
			if (event !== "rumour") continue;
			const { finder: msg_originator, msg_id } = fieldsOf(data);
			this.#pendingRumours.shift()?.(Response.json({ msg_originator, msg_id }));
		}
		network.onChange();
	}

	#fail(reason: string): void {
		this.#phase = "ended";
		this.error = reason;
		network.onChange();
	}
}
