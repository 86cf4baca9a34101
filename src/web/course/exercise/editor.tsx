// The exercise's code editor: a textarea with transparent text on top of a <pre> that shows the highlighted code and
// the line numbers. An editor library would double the size of the exercise page. All changes go through applyEdit(),
// so that the browser's undo works for them.
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { BLANK, openBlanks } from "../../../teaching/exercise/blanks.ts";
import {
	backspace,
	difference,
	type Edit,
	indent,
	newLine,
	outdent,
	type Selection,
	toggleComment,
} from "./editing.ts";
import { type Language, lineAt } from "../../../teaching/exercise/languages.ts";

/** What is highlighted: a comment (group 1), a string (group 2), a blank (group 3), or a keyword. */
const TOKENS: Readonly<Record<Language, RegExp>> = {
	js: /(\/\/.*)|("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\\n])*`)|\b(___)\b|\b(?:export|default|function|const|let|var|return|if|else|for|of|in|while|new|true|false|null|typeof|throw)\b/g,
	py: /(#.*)|("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')|\b(___)\b|\b(?:def|return|if|elif|else|for|in|while|not|and|or|is|None|True|False|pass|import|from|global|continue|break|try|except|lambda)\b/g,
};

interface EditorProps {
	readonly code: string;
	readonly language: Language;
	readonly errorLine: number | null;
	/**
	 * The numbers of the lines that the feedback asks the student to change.
	 */
	readonly hintLines: readonly number[];
	/** A request to move the caret to a line. Pass a new object for each request. */
	readonly goTo: { readonly line: number } | null;
	readonly onInput: (code: string) => void;
}

export function Editor({ code, language, errorLine, hintLines, goTo, onInput }: EditorProps) {
	const area = useRef<HTMLTextAreaElement>(null);
	const highlighted = useRef<HTMLPreElement>(null);

	/** Whether the previous key was Escape. Tab then leaves the editor, so that keyboard users are not trapped in it. */
	const isAfterEscape = useRef(false);
	const isSettingCode = useRef(false);
	const firstGoTo = useRef(goTo);
	const syncScroll = (): void => highlighted.current!.scrollTo(area.current!.scrollLeft, area.current!.scrollTop);

	const scrollToLine = (line: number): void => {
		const element = highlighted.current!.querySelector<HTMLElement>(`[data-line="${line}"]`);
		const blank = element?.querySelector<HTMLElement>(".blank");
		const left = blank == null ? 0 : blank.offsetLeft + 2 * blank.offsetWidth - area.current!.clientWidth;
		area.current!.scrollTo(left, (element?.offsetTop ?? 0) - area.current!.clientHeight / 3);
	};

	// When the `code` prop changes, apply the difference to the textarea as if it were typed. This must be a layout
	// effect: a normal effect may run after the next keystroke, and overwrite it.
	useLayoutEffect(() => {
		const textarea = area.current!;
		if (textarea.value === code) return;

		const focused = document.activeElement;
		const edit = difference(textarea.value, code);

		textarea.focus({ preventScroll: true });
		isSettingCode.current = true;
		applyEdit(textarea, edit);
		isSettingCode.current = false;
		scrollToLine(code.slice(0, edit.from).split("\n").length);
		if (focused !== textarea) textarea.blur();
		if (focused instanceof HTMLElement) focused.focus({ preventScroll: true });
	}, [code]);
	useLayoutEffect(() => {
		// Ignore a `goTo` request that predates this editor. It was meant for the editor of the previous language.
		if (goTo === null || goTo === firstGoTo.current) return;

		const lines = code.split("\n").slice(0, goTo.line);
		const caret = lines.join("\n").length - lines.at(-1)!.trimStart().length;
		const blank = openBlanks({ code, language }).find((index) => lineAt(code, index) === goTo.line);
		if (blank === undefined) area.current!.setSelectionRange(caret, caret);
		else area.current!.setSelectionRange(blank, blank + BLANK.length);
		area.current!.focus();
		scrollToLine(goTo.line);
	}, [goTo]);

	// Scroll to the line that the feedback is about, for a student who only uses the panel's buttons.
	useEffect(() => {
		if (hintLines[0] !== undefined && document.activeElement !== area.current) scrollToLine(hintLines[0]);
	}, [hintLines[0]]);
	useEffect(syncScroll);

	const onKeyDown = (event: KeyboardEvent): void => {
		const { value: text, selectionStart: from, selectionEnd: to } = area.current!;
		const leaves = isAfterEscape.current && event.key === "Tab";
		if (event.key !== "Shift") isAfterEscape.current = event.key === "Escape";

		const edit = leaves || event.isComposing ? null : editForKey(event, { text, from, to }, language);
		if (edit === null) return;

		event.preventDefault();
		applyEdit(area.current!, edit);
	};

	const reportInput = (): void => {
		// For an insertion of several lines, Chromium fires an event for each line, all with the same final text.
		if (!isSettingCode.current && area.current!.value !== code) onInput(area.current!.value);
	};

	const classOfLine = (line: number) => (line === errorLine ? "error" : hintLines.includes(line) ? "hint" : undefined);
	return (
		<div class={`editor ${language}`}>
			<pre ref={highlighted} aria-hidden="true">
				<code>
					{code.split("\n").map((line, index) => (
						<span key={index} data-line={index + 1} class={classOfLine(index + 1)}>
							{[...highlight(line, TOKENS[language])]}
						</span>
					))}
				</code>
			</pre>
			<textarea
				ref={area}
				aria-label="respond"
				aria-describedby="code-error editor-keys"
				spellcheck={false}
				autocapitalize="off"
				autocomplete="off"
				// Under its lower-case name, Preact would set a boolean property, for which "off" is true.
				{...{ autoCorrect: "off" }}
				defaultValue={code}
				onInput={reportInput}
				onScroll={syncScroll}
				onKeyDown={onKeyDown}
			/>
		</div>
	);
}

function editForKey(
	{ key, shiftKey, ctrlKey, metaKey, altKey }: KeyboardEvent,
	selection: Selection,
	language: Language,
): Edit | null {
	if (ctrlKey || metaKey) return key === "/" ? toggleComment(selection, language) : null;
	if (altKey) return null;
	if (key === "Tab") return (shiftKey ? outdent : indent)(selection, language);
	if (key === "Enter") return newLine(selection, language);
	return key === "Backspace" ? backspace(selection, language) : null;
}

/** Changes the text as if the user had typed. */
function applyEdit(area: HTMLTextAreaElement, { from, to, insert, select }: Edit): void {
	if (area.value.slice(from, to) === insert && select !== undefined) return;

	const expected = area.value.slice(0, from) + insert + area.value.slice(to);
	area.setSelectionRange(from, to);

	// execCommand is deprecated, but still the only way to preserve the undo history.
	document.execCommand(insert === "" ? "delete" : "insertText", false, insert);
	if (area.value !== expected) {
		area.value = expected;
		area.setSelectionRange(from + insert.length, from + insert.length);
		area.dispatchEvent(new InputEvent("input", { bubbles: true }));
	}
	if (select !== undefined) area.setSelectionRange(...select);
}

function* highlight(line: string, tokens: RegExp) {
	let from = 0;
	for (const match of line.matchAll(tokens)) {
		const [text, comment, string, blank] = match;
		yield line.slice(from, match.index);
		yield <i class={(comment && "comment") || (string && "string") || (blank && "blank") || "keyword"}>{text}</i>;
		from = match.index + text.length;
	}
	yield line.slice(from);
}
