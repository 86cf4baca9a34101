// Makes the commands that messages suggest work as typed, by repeating the options that the user has given.
import { shellWord } from "../common/shell-word.ts";

/** Null or undefined stands for an option that the user has not given. */
type Target = { readonly [Name in "dir" | "data-dir" | "node"]?: string | number | null | undefined };

/** Matches a suggested command with its arguments, such as "gimps-node drop 9689 --undo". */
const SUGGESTION =
	/gimps-node (status|resume|leave|drop|results|work(?= --give-back))\b(?: (?:\d+|[A-Z]{4,}|--[a-z-]+)\b)*/g;

/** Adds the options that select the folder and the node to each command in the text that takes them. */
export function withTarget(text: string, target: Target): string {
	return text.replaceAll(SUGGESTION, (line, command: string) => {
		const names = [
			...(["drop", "results"].includes(command) ? [] : (["dir"] as const)),
			...(command === "work" ? [] : (["data-dir", "node"] as const)),
		];
		const missing = names.filter((name) => target[name] != null && !line.includes(`--${name}`));
		return [line, ...missing.map((name) => formatOption(name, String(target[name])))].join(" ");
	});
}

/** Formats an option for a shell. A value that starts with a dash would be taken for the next option. */
export function formatOption(name: string, value: string): string {
	return `--${name}${value.startsWith("-") ? "=" : " "}${shellWord(value)}`;
}
