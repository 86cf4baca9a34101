// The `test-alerts` command: has each running node or `gimps-node work` run its own alert commands, so that they meet
// the same user, environment and sandbox as in earnest.
import { join } from "node:path";
import { isRunning } from "../../control/occupants.ts";
import { DATA_DIR } from "../../control/work-files.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { defineCommand } from "../command.ts";
import { ask, describeNoNode, labelled, LOCAL_NODE_OPTIONS, select } from "../local-nodes.ts";
import { WORK_OPTIONS } from "../work/options.ts";

const OPTIONS = { dir: { ...WORK_OPTIONS.dir, help: "folder with worktodo.txt" }, ...LOCAL_NODE_OPTIONS };

export const testAlertsCommand = defineCommand(OPTIONS, {
	command: "test-alerts",
	describe: "Make a running node or work send test alerts",
	examples: [["$0 test-alerts", "run --on-prime and --on-warning, and print their exit codes"]],
	handler: async (config) => {
		const dataDir = config.given.has("data-dir") ? config["data-dir"] : join(config.dir, DATA_DIR);
		const selection = await select({ ...config, "data-dir": dataDir });
		const running = selection.chosen.filter(isRunning);
		if (running.length === 0) throw new CommandError(describeNoNode(selection));

		for (const { kind, name, folder } of running) {
			const answer = await ask(folder, { command: "test-alerts" }, `the ${kind} in ${folder}`);
			process.stdout.write(`${labelled(answer, running.length > 1 ? name : undefined).lines.join("\n")}\n`);
			if (answer.isRefused === true) process.exitCode = 1;
		}
	},
});
