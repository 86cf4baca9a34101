// The details that follow the options in a command's help. `npm run docs` copies them to the reference.
import { HUNTING_NOTES } from "./hunting.ts";
import { NODE_NOTES } from "./nodes.ts";
import { STATUS_NOTES } from "./status.ts";
import { TEACHING_NOTES } from "./teaching.ts";

/** Texts by their topic. */
type Section = Readonly<Record<string, string>>;

/** By command, and then by heading. */
const NOTES: Readonly<Record<string, Readonly<Record<string, Section>>>> = {
	...NODE_NOTES,
	...STATUS_NOTES,
	...TEACHING_NOTES,
	...HUNTING_NOTES,
};

export function notesOf(command: string): [heading: string, section: Section][] {
	return Object.entries(NOTES[command] ?? {});
}

/** One paragraph of the help for each heading. */
export function formatNotes(command: string): string[] {
	return notesOf(command).map(([heading, section]) => {
		const items = Object.entries(section).map(([topic, text]) => `- ${topic}: ${text}`);
		return [`${heading}:`, ...items].join("\n");
	});
}
