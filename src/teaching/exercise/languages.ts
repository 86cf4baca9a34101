// The two languages in which students write their functions.

export type Language = "js" | "py";

export const LANGUAGES: Readonly<Record<Language, string>> = { js: "JavaScript", py: "Python" };

export const COMMENT: Readonly<Record<Language, string>> = { js: "//", py: "#" };

/** A student's file. */
export interface Code {
	readonly code: string;
	readonly language: Language;
}

/** The line of the character at this index, counted from 1. */
export function lineAt(code: string, index: number): number {
	return code.slice(0, index).split("\n").length;
}

export function uncomment(line: string, language: Language): string {
	// Remove the comment mark. If an odd number of spaces follows it, also remove one space; the rest is indentation.
	return line.replace(new RegExp(`${COMMENT[language]}( (?=(  )*[^ ]))?`), "");
}
