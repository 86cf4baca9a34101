// Finds the nodes that run in a data folder, and sends commands to them (control/channel.ts).
import { accessSync, constants } from "node:fs";
import { basename, resolve } from "node:path";
import { sanitize } from "../common/printable-name.ts";
import { integer, path } from "../config/values.ts";
import { type Answer, askNode, hasChannel, refuse, type Request } from "../control/channel.ts";
import { explainFileError, isDiskFull, isSystemError } from "../platform/file-error.ts";
import { processStat } from "../platform/process-stat.ts";
import { CommandError } from "../platform/shutdown.ts";
import { lockHolder } from "../storage/data-folder.ts";
import { isSilent, remoteHolder } from "../storage/folder-lease.ts";
import { isInUse, nodeFoldersIn } from "../storage/idle-folders.ts";
import { folderOfService } from "./service/managers.ts";

export const LOCAL_NODE_OPTIONS = {
	"data-dir": { help: "data folder of the running node", fallback: "gimps-data", read: path },
	node: {
		help: "if several nodes run in that folder: the port of one, or its --id; default: all",
		read: integer(0, Number.MAX_SAFE_INTEGER),
	},
};

const OTHER_USER = "belongs to another user: run this command as that user";

export interface NodeChoice {
	readonly "data-dir": string;
	readonly node: number | null;
}

export function chosenFolders({ "data-dir": dataDir, node }: NodeChoice): string[] {
	return nodeFoldersIn(dataDir).filter((folder) => node === null || basename(folder) === `node-${node}`);
}

/** The folders of the chosen nodes that are running, or that another host has locked. */
export function runningNodes(choice: NodeChoice): string[] {
	return chosenFolders(choice).filter(isInUse);
}

export function describeNoNode({ "data-dir": dataDir, node }: NodeChoice): string {
	const closed = [dataDir, ...nodeFoldersIn(dataDir)].find(isClosed);
	if (closed !== undefined) return `${resolve(closed)} ${OTHER_USER}`;
	const serviceFolder = folderOfService("node") ?? resolve(dataDir);
	const hint = serviceFolder === resolve(dataDir) ? "" : `; your service uses ${serviceFolder}`;
	return `no node${node === null ? "" : ` ${node}`} is running in ${resolve(dataDir)} (--data-dir chooses another folder${hint})`;
}

/** Whether this user may not look into the folder, and so cannot know what runs there. */
function isClosed(folder: string): boolean {
	try {
		accessSync(folder, constants.R_OK);
		return false;
	} catch (error) {
		return isSystemError(error) && error.code === "EACCES";
	}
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

/** Asks the process that has locked the folder. `subject` names it if it cannot be asked. */
export async function ask(folder: string, request: Request, subject = `the node in ${folder}`): Promise<Answer> {
	const fail = (problem: string): Answer => refuse(`${subject} ${problem}`);
	const host = remoteHolder(folder)?.host;
	const pid = lockHolder(folder);
	if (host === undefined && processStat(pid)?.isStopped === true) {
		return fail(`is suspended: continue it with fg, or with kill -CONT ${pid}`);
	}
	if (!hasChannel(folder)) {
		return fail("takes no commands: it is starting or stopping, part of a cluster, or an older release");
	}
	const [silence, answered] = [new AbortController(), new AbortController()];
	if (host !== undefined) void isSilent(folder, answered.signal).then((isGone) => isGone && silence.abort());
	try {
		const answer = await askNode(folder, request, silence.signal);
		if (answer !== null) return answer;
		if (silence.signal.aborted) return fail(`shows no sign of life: it ran on ${host}`);
		return fail(hasChannel(folder) && isInUse(folder) ? "does not answer: it may be suspended" : "has stopped");
	} catch (error) {
		if (!isSystemError(error)) throw error;
		if (error.code === "EACCES") return fail(OTHER_USER);
		if (error.code === "ENOENT") return fail("has stopped");
		if (host !== undefined && isDiskFull(error)) {
			return fail(`cannot be asked from this host while the disk is full: run the command on ${host}`);
		}
		return fail(`cannot be asked: ${explainFileError(error)}`);
	} finally {
		answered.abort();
	}
}
