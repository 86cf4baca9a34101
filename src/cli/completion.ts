// The part of tab completion that yargs lacks: the options of the default command, and the values of options.
import { COMMAND_NAMES, loadCommands } from "./commands.ts";

/** Replaces yargs' script for fish, which sends neither the program's name nor an empty last word, and offers no files. */
export const FISH_SCRIPT = `###-begin-gimps-node-completions-###
#
# Installation: gimps-node completion > ~/.config/fish/completions/gimps-node.fish
#
function __gimps_node_complete
    set -l word (commandline -ct)
    gimps-node --get-yargs-completions (commandline -opc) "$word" | string match -r '.+'
    and return
    set -l option (string match -r -- '^--[^=]+=' "$word")
    __fish_complete_path (string replace -r -- '^--[^=]+=' '' "$word") | string replace -r -- '^' "$option"
end
complete -f -c gimps-node -a '(__gimps_node_complete)'
###-end-gimps-node-completions-###
`;

/** Inserts `run` if the words after the program's name begin with an option, and name no command. */
export function withDefaultCommand(words: readonly string[]): readonly string[] {
	const hasCommand = words.slice(0, -1).some((word) => COMMAND_NAMES.includes(word));
	return words[0]?.startsWith("-") === true && !hasCommand ? ["run", ...words] : words;
}

/**
 * Returns the choices for the last word if it is the value of an option, or else null. If there are no choices, the
 * shell completes a file name.
 */
export async function valueChoices(words: readonly string[]): Promise<readonly string[] | null> {
	// What follows -- is the command line of another program.
	if (words.slice(0, -1).includes("--")) return [];

	// Fish passes --name=value as one word, and replaces all of it.
	const [, typedName] = /^(--[\w-]+)=/.exec(words.at(-1) ?? "") ?? [];
	if (typedName !== undefined) {
		const choices = await valueChoices([...words.slice(0, -1), typedName, ""]);
		return choices?.map((choice) => `${typedName}=${choice}`) ?? null;
	}

	const [command] = await loadCommands(words.find((word) => COMMAND_NAMES.includes(word)) ?? "run");
	// Bash splits --name=value into three words.
	const previous = words.slice(0, -1).findLast((word) => word !== "=") ?? "";
	if (!previous.startsWith("--") || words.at(-1)!.startsWith("-")) return null;

	const name = previous.slice(2);
	const option = new Map(Object.entries(command!.options)).get(name);
	if (option === undefined) return new Map(Object.entries(command!.completions)).get(name) ?? null;
	return option.isFlag ? null : ((option.read as { readonly choices?: readonly string[] }).choices ?? []);
}
