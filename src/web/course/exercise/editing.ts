// What the editor's keys do to the text: Enter, Tab, Backspace and Ctrl+/. Each function returns an edit, which
// editor.tsx carries out.
import { COMMENT, type Language, uncomment } from "../../../teaching/exercise/languages.ts";

export interface Selection {
	readonly text: string;
	readonly from: number;
	readonly to: number;
}

/** Replaces the text between `from` and `to`. */
export interface Edit {
	readonly from: number;
	readonly to: number;
	readonly insert: string;
	/** What is selected afterwards. By default the caret is after the inserted text. */
	readonly select?: readonly [from: number, to: number];
}

/** Detects the text's unit of indentation, because Python rejects a mix of tabs and spaces. */
export function indentOf(text: string, language: Language): string {
	return /[:{]\n(\t| {2,4})\S/.exec(text)?.[1] ?? (language === "py" && !/^\t/m.test(text) ? "    " : "\t");
}

/** Handles Enter: keeps the indentation of this line, and adds a level after an opening bracket or a colon. */
export function newLine({ text, from, to }: Selection, language: Language): Edit {
	const before = text.slice(lineStart(text, from), from);
	const opensBlock = /[{([:]\s*$/.test(before) && !before.trim().startsWith(COMMENT[language]);
	return { from, to, insert: `\n${/^\s*/.exec(before)![0]}${opensBlock ? indentOf(text, language) : ""}` };
}

export function indent(selection: Selection, language: Language): Edit {
	const { text, from, to } = selection;
	const level = indentOf(text, language);
	if (from === to) return { from, to, insert: level };
	return changeLines(selection, (lines) => lines.map((line) => (line === "" ? line : level + line)));
}

export function outdent(selection: Selection, language: Language): Edit {
	const level = new RegExp(`^(\\t| {1,${Math.max(2, indentOf(selection.text, language).length)}})`);
	return changeLines(selection, (lines) => lines.map((line) => line.replace(level, "")));
}

/** Handles Backspace within leading spaces by going back one indentation level. Returns null anywhere else. */
export function backspace({ text, from, to }: Selection, language: Language): Edit | null {
	const before = text.slice(lineStart(text, from), from);
	if (from !== to || !/^ +$/.test(before)) return null;
	return { from: from - 1 - ((before.length - 1) % indentOf(text, language).length), to, insert: "" };
}

/** Comments out all selected lines, or uncomments them if all are commented out. */
export function toggleComment(selection: Selection, language: Language): Edit {
	const mark = COMMENT[language];
	return changeLines(selection, (lines) => {
		const filled = lines.filter((line) => line.trim() !== "");
		if (!filled.every((line) => line.trim().startsWith(mark))) {
			const column = Math.min(...filled.map((line) => line.search(/\S/)));
			return lines.map((line) => (line.trim() === "" ? line : `${line.slice(0, column)}${mark} ${line.slice(column)}`));
		}
		return lines.map((line) => uncomment(line, language));
	});
}

/** The smallest single edit that turns one text into the other. */
export function difference(before: string, after: string): Edit {
	const shorter = Math.min(before.length, after.length);
	let from = 0;
	while (from < shorter && before[from] === after[from]) from++;

	// Extend the edit to whole lines, so that it cannot split a surrogate pair.
	from = lineStart(before, from);
	let tail = 0;
	while (from + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
	while (tail > 0 && before.at(-tail) !== "\n") tail--;
	return { from, to: before.length - tail, insert: after.slice(from, after.length - tail), select: [from, from] };
}

function lineStart(text: string, index: number): number {
	return text.slice(0, index).lastIndexOf("\n") + 1;
}

function changeLines({ text, from, to }: Selection, change: (lines: string[]) => string[]): Edit {
	const start = lineStart(text, from);
	// A selection that ends at the start of a line does not include that line.
	const end = `${text}\n`.indexOf("\n", to > from && text[to - 1] === "\n" ? to - 1 : to);
	const insert = change(text.slice(start, end).split("\n")).join("\n");
	const caret = Math.max(start, from + insert.length - (end - start));
	return { from: start, to: end, insert, select: from === to ? [caret, caret] : [start, start + insert.length] };
}
