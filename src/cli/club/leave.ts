// The `leave` and `drop` commands, with which the owner of a running node or of `work` gives up work.
import { join } from "node:path";
import { DATA_DIR } from "../../control/work-files.ts";
import { parseOption, UsageError } from "../../options/reading.ts";
import { exponent as exponentBetween } from "../../options/values.ts";
import type { Answer } from "../../control/channel.ts";
import { hasMarker } from "../../control/markers.ts";
import { savedShares } from "../../engine/saved-work.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { LARGEST_EXPONENT } from "../../search/exponents.ts";
import { defineCommand, switchOption } from "../command.ts";
import { deliver } from "../lasting-requests.ts";
import {
	ask,
	askNodes,
	describeNoNode,
	labelled,
	LOCAL_NODE_OPTIONS,
	select,
	type Selection,
	textOfAnswers,
} from "../local-nodes.ts";
import { WORK_OPTIONS } from "../work/options.ts";

const LEAVE_OPTIONS = { ...LOCAL_NODE_OPTIONS, dir: { ...WORK_OPTIONS.dir, help: "folder with worktodo.txt" } };
const OTHER_FOLDER_HINT = "for gimps-node work, pass --dir instead";
const NOT_RUNNING_HINT = "gimps-node work is not running either: to finish its tests, start it and repeat this command";
const NOT_LEAVING_HINT = "gimps-node work is neither running nor leaving";
const DROP_HINT =
	"to cancel an assignment of gimps-node work, stop it first, then delete the line from worktodo.txt, or return it to the server with gimps-node work --give-back EXPONENT";

export const leaveCommand = defineCommand(LEAVE_OPTIONS, {
	command: "leave",
	describe: "Stop a node or a work folder once its tests have finished",
	builder: (yargs) => yargs.option("undo", switchOption("cancel leave and accept new tests again")),
	examples: [
		["$0 leave", "for the node or the work that was started in this folder"],
		["$0 leave --dir ~/gimps", "for gimps-node work --dir ~/gimps"],
	],
	handler: async (config, argv) => {
		const request = { command: "leave", undo: argv.undo } as const;
		const isWorkNamed = argv["dir"] !== undefined && argv["data-dir"] === undefined;
		const selection = await select(isWorkNamed ? { ...config, "data-dir": join(config.dir, DATA_DIR) } : config);
		// Beside a node, `work` is meant only if --dir names it.
		const ofNodes = isWorkNamed ? [] : await deliver(selection, request);
		if (ofNodes.length > 0 || argv["data-dir"] !== undefined) return report(selection, ofNodes, OTHER_FOLDER_HINT);

		const chosen = selection.chosen.filter(({ kind }) => kind === "work");
		const ofWork = await deliver({ ...selection, chosen }, request, { includesWork: true });
		report(selection, ofWork, request.undo ? NOT_LEAVING_HINT : NOT_RUNNING_HINT);
	},
});

export const dropCommand = defineCommand(LOCAL_NODE_OPTIONS, {
	command: "drop <exponent>",
	describe: "Cancel a test in a shared search and release its reservation",
	builder: (yargs) =>
		yargs
			.positional("exponent", {
				type: "string",
				demandOption: true,
				describe: "the exponent, as shown by status; with --take-over, an exponent or a member's name",
			})
			.option("undo", switchOption("let the node test this exponent again"))
			.option(
				"take-over",
				switchOption(
					"take over an absent member's reservation and test the exponent here; a PRP test may resume from their save if their folder is in the data folder",
				),
			),
	examples: [
		["$0 drop 160000103", "leave this exponent to other nodes"],
		["$0 drop Sophie --take-over", "take over all of Sophie's reservations in this node's range"],
	],
	handler: async (config, { exponent: text, undo, "take-over": takesOver }) => {
		if (takesOver && undo) throw new UsageError("--take-over has no --undo: gimps-node drop EXPONENT cancels the test");
		const selection = await select(config);
		if (takesOver && !/^M?[\d,]+$/i.test(text)) return report(selection, await takeOver(selection, text));

		const exponent = parseOption(exponentBetween(2, LARGEST_EXPONENT), { source: "exponent", text });
		if (takesOver) return report(selection, await takeOver(selection, exponent));

		const isAnyRunning = selection.runningNodes.length > 0;
		report(selection, isAnyRunning ? await askNodes(selection, { command: "drop", exponent, undo }) : []);
	},
});

/** Asks the nodes in turn until one takes over the tests. Unpaused nodes with the least work left are asked first. */
async function takeOver({ runningNodes }: Selection, target: number | string): Promise<Answer[]> {
	const candidates = await Promise.all(
		runningNodes.map(async ({ name, folder }) => {
			const testsLeft = (await savedShares(folder)).values().reduce((sum, done) => sum + 1 - done, 0);
			return { name, folder, testsLeft, isPaused: hasMarker(folder, "paused") };
		}),
	);
	candidates.sort((a, b) => Number(a.isPaused) - Number(b.isPaused) || a.testsLeft - b.testsLeft);

	const refusals = new Map<string, Answer>();
	for (const { name, folder } of candidates) {
		const answer = await ask(folder, { command: "take-over", target });
		const shown = labelled(answer, candidates.length > 1 ? name : undefined);
		if (answer.isRefused !== true || answer.isFinal === true) return [shown];
		refusals.set(answer.lines.join(), shown);
	}

	return [...refusals.values()];
}

/** Prints the nodes' answers. Throws CommandError if there are none, or if all are refusals. */
function report(selection: Selection, answers: readonly Answer[], workHint = DROP_HINT): void {
	if (answers.length === 0) {
		const hasWork = selection.occupants.some(({ kind }) => kind === "work");
		throw new CommandError(describeNoNode(selection) + (hasWork ? `; ${workHint}` : ""));
	}
	process.stderr.write(textOfAnswers(selection, answers));
}
