// Records the options of `gimps-node work` in its folder, so that `status` can say how to start the same work again.
import { join, resolve } from "node:path";
import { sanitize } from "../../common/printable-name.ts";
import { readMarker, setMarker } from "../../control/markers.ts";
import { DATA_DIR } from "../../control/work-files.ts";
import { gatherOptions, type Options } from "../../options/reading.ts";
import { flag, path, shellCommand } from "../../options/values.ts";
import { formatOption } from "../advice.ts";
import { WORK_OPTIONS } from "./options.ts";

const COMMAND = "gimps-node work";

/** Writes the command, and then the name of each option whose value is left out because it may hold a secret. */
export function recordCommand(dir: string, argv: Readonly<Record<string, unknown>>): void {
	const table: Options = WORK_OPTIONS;
	const words = [COMMAND];
	const omitted: string[] = [];
	for (const [name, { text }] of gatherOptions(table, argv, process.env)) {
		const { read, isFlag } = table[name]!;
		if (read === shellCommand) omitted.push(`--${name}`);
		else if (isFlag) words.push(`--${flag(text) ? "" : "no-"}${name}`);
		else if (name !== "dir") words.push(formatOption(name, read === path ? resolve(path(text)) : text));
	}

	setMarker(join(dir, DATA_DIR), "last-command", true, [words.join(" "), ...omitted]);
}

/** Says how to continue the work in this folder. */
export function describeRestart(dir: string): string {
	const [command, ...omitted] = readMarker(join(dir, DATA_DIR), "last-command")?.map(sanitize) ?? [];
	if (command === undefined) return `start it with your usual ${COMMAND} command`;

	const reminder = omitted.length === 0 ? "" : `add your ${omitted.join(" and ")}, and `;
	return `${reminder}start it again with: ${command}${dir === "." ? "" : ` ${formatOption("dir", dir)}`}`;
}
