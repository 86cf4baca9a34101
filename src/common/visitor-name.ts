// Reads the name of a visitor (a node in a browser tab), which passes its user's chosen name in its WebSocket URL.
import { printableName } from "./printable-name.ts";

export const MAX_NAME_LENGTH = 24;

/** Maps the spellings of a name that differ only in case, spacing or Unicode form to the same string. */
export function foldName(name: string): string {
	return name.normalize().toLowerCase().replaceAll(/\s+/g, " ");
}

/** Returns the sanitised name in a query string such as "name=Ada&id=7", or undefined if there is none. */
export function visitorName(query: string): string | undefined {
	return printableName(new URLSearchParams(query).get("name") ?? "", MAX_NAME_LENGTH) || undefined;
}
