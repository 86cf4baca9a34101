// The commands leave and drop, with which the owner of a running node gives up work.
import { parseOption, UsageError } from "../config/reading.ts";
import { integer } from "../config/values.ts";
import type { Request } from "../control/channel.ts";
import { CommandError } from "../platform/shutdown.ts";
import { LARGEST_EXPONENT } from "../search/exponents.ts";
import { defineCommand, switchOption } from "./command.ts";
import { askNodes, describeNoNode, LOCAL_NODE_OPTIONS, type NodeChoice, select, textOfAnswers } from "./local-nodes.ts";

export const leaveCommand = defineCommand(LOCAL_NODE_OPTIONS, {
	command: "leave",
	describe: "Let a node finish its begun tests, and exit",
	builder: (yargs) =>
		yargs
			.option("undo", switchOption("stay, and take new tests again"))
			.example("$0 leave", "for the node that was started in this folder"),
	handler: async (config, { undo }) => {
		await send(config, { command: "leave", undo });
	},
});

export const dropCommand = defineCommand(LOCAL_NODE_OPTIONS, {
	command: "drop <exponent>",
	describe: "End a node's test, and release its reservation",
	builder: (yargs) =>
		yargs
			.positional("exponent", {
				type: "string",
				demandOption: true,
				describe: "the exponent, as status shows it; with --take-over also the name of a member",
			})
			.option("undo", switchOption("let the node test this exponent again"))
			.option("take-over", switchOption("drop the reservation of a member who has gone, and test the exponent here"))
			.example("$0 drop 160000103", "leave this exponent to other nodes")
			.example("$0 drop Sophie --take-over", "test all exponents that Sophie had begun"),
	handler: async (config, { exponent: text, undo, "take-over": takesOver }) => {
		if (takesOver && undo) throw new UsageError("--take-over has no --undo: gimps-node drop EXPONENT ends such a test");
		if (takesOver && !/^M?[\d,]+$/i.test(text)) return send(config, { command: "take-over", target: text });
		const exponent = parseOption(integer(2, LARGEST_EXPONENT), {
			source: "exponent",
			text: text.replace(/^M|,/gi, ""),
		});
		return send(config, takesOver ? { command: "take-over", target: exponent } : { command: "drop", exponent, undo });
	},
});

async function send(choice: NodeChoice, request: Request): Promise<void> {
	const selection = await select(choice);
	if (selection.hasWork && selection.runningNodes.length === 0) {
		throw new CommandError(
			`${describeNoNode(selection)}; for gimps-node work, use its option --give-back, or edit worktodo.txt`,
		);
	}
	process.stderr.write(textOfAnswers(await askNodes(selection, request)));
}
