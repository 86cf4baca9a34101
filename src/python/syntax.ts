// Two source-to-source rewrites that let solutions of the original Python exercise run in MicroPython (see python-respond.ts): one replaces syntax that
// MicroPython cannot parse, the other removes the exercise's web server. Both preserve line numbers, so that errors point to the right line.

/** A rough Python tokenizer. It matches a string literal, a comment, white space, a word, ** or any single character. */
const TOKENS = /(?:"""(?:\\[^]|[^\\])*?"""|'''(?:\\[^]|[^\\])*?'''|"(?:\\[^]|[^"\\\n])*"|'(?:\\[^]|[^'\\\n])*')|#.*|\s+|\w+|\*\*|[^]/g;
/** After these words a bracket starts a new expression. After any other word it is a call or an index. */
const KEYWORDS = /^(?:and|assert|await|elif|else|except|from|if|in|is|not|or|return|while|yield)$/;

interface Bracket {
	/** The token indices of the opening bracket, and of the first token of each comma-separated item inside. */
	readonly start: number;
	readonly items: number[];
	/** True for a list, set, dictionary or tuple; false for the brackets of a call or an index. */
	readonly isLiteral: boolean;
}

/** MicroPython 1.27 cannot parse [*a, b], {*a, b}, (*a, b) or {**a, "b": 1}. This turns them into calls of _list, _set, _tuple and _dict (prelude.ts). */
export function withoutUnpacking(source: string): string {
	const tokens = source.match(TOKENS) ?? [];
	const open: Bracket[] = [];
	let previous = "";
	for (const [index, token] of tokens.entries()) {
		if (/^(?:\s|#)/.test(token)) continue;
		if (/^[)\]}]$/.test(token)) {
			const bracket = open.pop();
			if (bracket?.isLiteral === true) rewriteLiteral(tokens, bracket, index);
		} else if (/^[([{,]$/.test(previous)) open.at(-1)?.items.push(index);
		if (/^[([{]$/.test(token)) {
			const followsValue = /^[\w)\]}"']/.test(previous) && !KEYWORDS.test(previous);
			open.push({ start: index, items: [], isLiteral: !followsValue });
		}
		previous = token;
	}
	return tokens.join("");
}

/** Rewrites a literal in place if it contains * or **: {**a, "b": 1} becomes _dict(a, {"b": 1}). `end` is the index of its closing bracket. */
function rewriteLiteral(tokens: string[], { start, items }: Bracket, end: number): void {
	if (!items.some((item) => tokens[item]!.startsWith("*"))) return;
	const isDictionary = items.some((item) => tokens[item] === "**");
	const name = isDictionary ? "_dict" : { "[": "_list", "{": "_set", "(": "_tuple" }[tokens[start]!]!;
	// "in[*a]" must not become "in_list(*a)".
	const isAfterWord = /\w$/.test(tokens[start - 1] ?? "");
	tokens[start] = `${isAfterWord ? " " : ""}${name}(`;
	tokens[end] = ")";
	if (!isDictionary) return;
	for (const [index, item] of items.entries()) {
		if (tokens[item] === "**") tokens[item] = "";
		else {
			// A pair such as "b": 1 is wrapped in braces. It ends at the comma before the next item, or at the closing bracket.
			let pairEnd = index + 1 < items.length ? items[index + 1]! - 1 : end;
			while (pairEnd < end && tokens[pairEnd] !== ",") pairEnd--;
			tokens[item] = `{${tokens[item]!}`;
			tokens[pairEnd] = `}${tokens[pairEnd]!}`;
		}
	}
}

/**
 * If the source is a complete node.py of the original exercise, blanks out its Flask server and its timers, which gimps-node replaces. Only the top-level
 * functions without a decorator remain.
 */
export function withoutServer(source: string): string {
	if (!/^(?:from|import) flask\b/m.test(source)) return source;
	let isKept = false;
	let isDecorated = false;
	const lines = source.split("\n").map((line) => {
		// An unindented line starts a new top-level statement, unless it is a comment or the closing parenthesis of a multi-line def.
		if (/^[^\s#)]/.test(line)) {
			isKept = line.startsWith("def ") && !isDecorated;
			isDecorated = line.startsWith("@");
		}
		return isKept ? line : "";
	});
	return lines.join("\n");
}
