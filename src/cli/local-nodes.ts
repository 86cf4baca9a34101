// Finds the nodes that run in a data folder, and sends commands to them (daemon/control/channel.ts).
import { basename, resolve } from "node:path";
import { sanitize } from "../common/printable-name.ts";
import { integer, path } from "../config/values.ts";
import { type Answer, askNode, hasChannel, type Request } from "../daemon/control/channel.ts";
import { explainFileError } from "../platform/file-error.ts";
import { CommandError } from "../platform/shutdown.ts";
import { isInUse, nodeFoldersIn } from "../storage/idle-folders.ts";
import { folderOfService } from "./service/install.ts";

export const LOCAL_NODE_OPTIONS = {
	"data-dir": { help: "data folder of the running node", fallback: "gimps-data", read: path },
	node: {
		help: "if several nodes run in that folder: the port of one, or its --id; default: all",
		read: integer(0, Number.MAX_SAFE_INTEGER),
	},
};

export interface NodeChoice {
	readonly "data-dir": string;
	readonly node: number | null;
}

/** The folders of the chosen nodes that are running. */
export function runningNodes({ "data-dir": dataDir, node }: NodeChoice): string[] {
	return nodeFoldersIn(dataDir).filter(
		(folder) => (node === null || basename(folder) === `node-${node}`) && isInUse(folder),
	);
}

export function describeNoNode({ "data-dir": dataDir, node }: NodeChoice): string {
	const serviceFolder = folderOfService("node") ?? resolve(dataDir);
	const hint = serviceFolder === resolve(dataDir) ? "" : `; your service uses ${serviceFolder}`;
	return `no node${node === null ? "" : ` ${node}`} is running in ${resolve(dataDir)} (--data-dir chooses another folder${hint})`;
}

/** Throws CommandError if no node is running. A node that cannot be asked counts as refusing. */
export async function askNodes(choice: NodeChoice, request: Request): Promise<Answer[]> {
	const folders = runningNodes(choice);
	if (folders.length === 0) throw new CommandError(describeNoNode(choice));
	return Promise.all(
		folders.map(async (folder) => {
			const answer = await ask(folder, request);
			const prefix = folders.length > 1 ? `${basename(folder)}: ` : "";
			return { ...answer, lines: answer.lines.map((line) => sanitize(prefix + line)) };
		}),
	);
}

/** The answers as text. Throws CommandError if all nodes have refused. */
export function textOfAnswers(answers: readonly Answer[]): string {
	const lines = answers.flatMap((answer) => answer.lines);
	if (answers.every(({ isRefused }) => isRefused === true)) throw new CommandError(lines.join("; "));
	return lines.map((line) => `${line}\n`).join("");
}

async function ask(folder: string, request: Request): Promise<Answer> {
	const fail = (problem: string): Answer => ({ lines: [`the node in ${folder} ${problem}`], isRefused: true });
	if (!hasChannel(folder))
		return fail("takes no commands: it is starting or stopping, part of a cluster, or an older release");
	try {
		return (await askNode(folder, request)) ?? fail("does not answer: it has ended, or is suspended");
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === "EACCES")
			return fail("belongs to another user: run this command as that user");
		return fail(`cannot be asked: ${explainFileError(error)}`);
	}
}
