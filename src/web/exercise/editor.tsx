// The exercise's code editor: syntax highlighting, line numbers, automatic indentation, and Ctrl+/ for comments. It is a textarea with transparent text on
// top of a <pre> that shows the highlighted code. Its own changes go through typeText(), so that the browser's undo works for them too.
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import type { Language } from "./functions.ts";

/** `tokens` matches what is highlighted: a comment (group 1), a string (group 2), or else a keyword. */
const SYNTAX: Readonly<Record<Language, { readonly comment: string; readonly indent: string; readonly tokens: RegExp }>> = {
	js: {
		comment: "//",
		indent: "\t",
		tokens:
			/(\/\/.*)|("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\\n])*`)|\b(?:export|default|function|const|let|var|return|if|else|for|of|in|while|new|true|false|null|typeof|throw)\b/g,
	},
	py: {
		comment: "#",
		indent: "    ",
		tokens:
			/(#.*)|("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')|\b(?:def|return|if|elif|else|for|in|while|not|and|or|is|None|True|False|pass|import|from|global|continue|break|try|except|lambda)\b/g,
	},
};

interface EditorProps {
	readonly code: string;
	readonly language: Language;
	readonly errorLine: number | null;
	readonly onInput: (code: string) => void;
}

export function Editor({ code, language, errorLine, onInput }: EditorProps) {
	const area = useRef<HTMLTextAreaElement>(null);
	const highlighted = useRef<HTMLPreElement>(null);
	const { comment, indent, tokens } = SYNTAX[language];
	const syncScroll = (): void => highlighted.current!.scrollTo(area.current!.scrollLeft, area.current!.scrollTop);
	// Code that the parent sets, such as an example, is "typed" into the textarea, so that the user can undo it. This must be a layout effect: a
	// normal one may run after the next keystroke, and would then overwrite it with the outdated code.
	useLayoutEffect(() => {
		const { current } = area;
		if (current === null || current.value === code) return;
		const focused = document.activeElement;
		current.focus({ preventScroll: true });
		current.select();
		typeText(current, code);
		current.setSelectionRange(0, 0);
		if (focused instanceof HTMLElement) focused.focus({ preventScroll: true });
	}, [code]);
	useEffect(syncScroll);
	const onKeyDown = (event: KeyboardEvent): void => {
		const { value, selectionStart: from, selectionEnd: to } = area.current!;
		const lineStart = value.lastIndexOf("\n", from - 1) + 1;
		if (event.key === "Enter" && !event.shiftKey && !event.isComposing) {
			event.preventDefault();
			// Keeps the indentation of this line, and adds a level after an opening bracket or a colon.
			const before = value.slice(lineStart, from);
			typeText(area.current!, `\n${/^\s*/.exec(before)![0]}${/[{([:]\s*$/.test(before) ? indent : ""}`);
		} else if (event.key === "/" && (event.ctrlKey || event.metaKey)) {
			event.preventDefault();
			const lineEnd = `${value}\n`.indexOf("\n", to);
			area.current!.setSelectionRange(lineStart, lineEnd);
			typeText(area.current!, toggleComment(value.slice(lineStart, lineEnd), comment));
		}
	};
	return (
		<div class="editor">
			<pre ref={highlighted} aria-hidden="true">
				{code.split("\n").map((line, index) => (
					<span key={index} data-line={index + 1} class={index + 1 === errorLine ? "error" : undefined}>
						{[...highlight(line, tokens)]}
						{"\n"}
					</span>
				))}
			</pre>
			<textarea
				ref={area}
				aria-label="respond"
				aria-describedby="code-error"
				spellcheck={false}
				autocapitalize="off"
				autocomplete="off"
				wrap="off"
				defaultValue={code}
				onInput={({ currentTarget }) => onInput(currentTarget.value)}
				onScroll={syncScroll}
				onKeyDown={onKeyDown}
			/>
		</div>
	);
}

/** Replaces the selection, as if the user had typed the text. */
function typeText(area: HTMLTextAreaElement, text: string): void {
	// execCommand is deprecated, but still the only way to preserve the undo history.
	if (document.execCommand("insertText", false, text)) return;
	area.setRangeText(text, area.selectionStart, area.selectionEnd, "end");
	area.dispatchEvent(new InputEvent("input", { bubbles: true }));
}

/** Comments out all lines, or uncomments them if all are commented out. */
function toggleComment(text: string, comment: string): string {
	const lines = text.split("\n");
	const isCommented = lines.every((line) => line.trim() === "" || line.trim().startsWith(comment));
	const [from, to] = isCommented ? [new RegExp(`${comment} ?`), ""] : [/(?=\S)/, `${comment} `];
	return lines.map((line) => line.replace(from, to)).join("\n");
}

function* highlight(line: string, tokens: RegExp) {
	let from = 0;
	for (const match of line.matchAll(tokens)) {
		const [text, comment, string] = match;
		yield line.slice(from, match.index);
		yield <i class={(comment && "comment") || (string && "string") || "keyword"}>{text}</i>;
		from = match.index + text.length;
	}
	yield line.slice(from);
}
