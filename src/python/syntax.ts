// Two source-to-source rewrites that let solutions of the original Python exercise run in MicroPython (see python-respond.ts): one replaces syntax that
// MicroPython cannot parse, the other removes the exercise's web server. Both preserve line numbers, so that errors point to the right line.

/** A rough Python tokenizer. It matches a string literal, a comment, white space, a word, ** or any single character. */
const TOKENS = /(?:"""(?:\\[^]|[^\\])*?"""|'''(?:\\[^]|[^\\])*?'''|"(?:\\[^]|[^"\\\n])*"|'(?:\\[^]|[^'\\\n])*')|#.*|\s+|\w+|\*\*|[^]/g;
const SPACE_OR_COMMENT = /^[\s#]/;
const OPENING_BRACKET = /^[([{]$/;
const CLOSING_BRACKET = /^[)\]}]$/;
/** A word, a string or a closing bracket. A bracket after it in the same statement is taken for a call or an index, as in f(x), except after KEYWORDS. */
const END_OF_VALUE = /^[\w)\]}"']/;
const KEYWORDS = /^(?:and|assert|await|elif|else|except|from|if|in|is|not|or|return|while|yield)$/;
const ASSIGNMENT = /^\s*=(?!=)/;

/** An opening bracket and what follows it. All numbers are indices into the list of tokens. */
interface Bracket {
	readonly opening: number;
	/** The first token of each item inside, and the commas that end the items. */
	readonly itemStarts: number[];
	readonly commas: number[];
	/** True for a list, set, dictionary or tuple; false for the brackets of a call or an index. */
	readonly isLiteral: boolean;
}

/** MicroPython 1.27 cannot parse [*a, b], {*a, b}, (*a, b) or {**a, "b": 1}. This turns them into calls of _list, _set, _tuple and _dict (prelude.ts). */
export function withoutUnpacking(source: string): string {
	const tokens = source.match(TOKENS) ?? [];
	const unclosed: Bracket[] = [];
	let previous = "";
	for (const [index, token] of tokens.entries()) {
		// Outside brackets, a line break ends the statement.
		if (unclosed.length === 0 && token.trim() === "" && token.includes("\n")) previous = "";
		if (SPACE_OR_COMMENT.test(token)) continue;
		if (CLOSING_BRACKET.test(token)) {
			const bracket = unclosed.pop();
			const isAssignedTo = ASSIGNMENT.test(tokens.slice(index + 1, index + 4).join(""));
			if (bracket?.isLiteral === true && !isAssignedTo) rewriteLiteral(tokens, bracket, index);
		} else if (token === ",") unclosed.at(-1)?.commas.push(index);
		else if (previous === "," || OPENING_BRACKET.test(previous)) unclosed.at(-1)?.itemStarts.push(index);
		if (OPENING_BRACKET.test(token)) {
			const isCallOrIndex = END_OF_VALUE.test(previous) && !KEYWORDS.test(previous);
			unclosed.push({ opening: index, itemStarts: [], commas: [], isLiteral: !isCallOrIndex });
		}
		previous = token;
	}
	return tokens.join("");
}

/** If the literal contains * or **, replaces its tokens in place: [*a, b] becomes _list(*a, b), and {**a, "b": 1} becomes _dict(a, {"b": 1}). */
function rewriteLiteral(tokens: string[], { opening, itemStarts, commas }: Bracket, closing: number): void {
	if (!itemStarts.some((start) => tokens[start]!.startsWith("*"))) return;
	const isDictionary = itemStarts.some((start) => tokens[start] === "**");
	const name = isDictionary ? "_dict" : { "[": "_list", "{": "_set", "(": "_tuple" }[tokens[opening]!]!;
	// "in[*a]" must not become "in_list(*a)".
	const isAfterWord = /\w$/.test(tokens[opening - 1] ?? "");
	tokens[opening] = `${isAfterWord ? " " : ""}${name}(`;
	tokens[closing] = ")";
	if (!isDictionary) return;
	// _dict() merges dictionaries, so each item must become one: **a loses its stars, and "b": 1 gets braces.
	for (const [item, start] of itemStarts.entries()) {
		const end = commas[item] ?? closing;
		if (tokens[start] === "**") tokens[start] = "";
		else {
			tokens[start] = `{${tokens[start]!}`;
			tokens[end] = `}${tokens[end]!}`;
		}
	}
}

/**
 * If the source imports flask, as a complete node.py of the original exercise does, blanks out everything except the top-level functions without a
 * decorator. That removes its web server and its timers, which gimps-node replaces.
 */
export function withoutServer(source: string): string {
	if (!/^(?:from|import) flask\b/m.test(source)) return source;
	let isKept = false;
	let isDecorated = false;
	const lines = source.split("\n").map((line) => {
		// An unindented line is taken to start a new top-level statement, unless it is a comment or the closing parenthesis of a multi-line def.
		if (/^[^\s#)]/.test(line)) {
			isKept = line.startsWith("def ") && !isDecorated;
			isDecorated = line.startsWith("@");
		}
		return isKept ? line : "";
	});
	return lines.join("\n");
}
