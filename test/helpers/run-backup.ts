// Runs `backup` and `restore` in the test's own process, which is far quicker than starting the program.
import { OPTIONS, runBackup, runRestore } from "../../src/cli/backup/commands.ts";
import { UserError } from "../../src/common/user-error.ts";
import { readConfig } from "../../src/options/reading.ts";
import { CommandError } from "../../src/platform/shutdown.ts";

export interface Outcome {
	readonly code: number;
	readonly stderr: string;
}

export async function runInProcess(command: string, backup: string, dataDir: string): Promise<Outcome> {
	const config = readConfig(OPTIONS, { "data-dir": dataDir }, {});
	try {
		return { code: 0, stderr: await (command === "backup" ? runBackup : runRestore)(config, backup) };
	} catch (error) {
		if (!(error instanceof CommandError || error instanceof UserError)) throw error;
		return { code: 1, stderr: `${error.message}\n` };
	}
}
