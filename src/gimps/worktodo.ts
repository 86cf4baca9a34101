// The content of worktodo.txt, the list of assignments, as an immutable value. Removing or
// replacing a line preserves every byte of the other lines (see byte-string.ts). Users and other
// programs edit the file during the weeks that a test takes, so a line is looked up by its content
// (keyOf), not its position.
import { type Assignment, parseLine, Refusal } from "./assignment.ts";
import { type ByteString, fromByteString } from "./byte-string.ts";

/**
 * Matches a line with its terminator: LF, CR or CRLF. PowerShell's >> appends UTF-16, which puts a
 * zero byte between CR and LF.
 */
// oxlint-disable-next-line no-control-regex
const LINES = /[^\r\n]*(?:\r\u0000?\n|\r|\n)|[^\r\n]+$/g;

type ParseCache = Map<ByteString, Assignment | Refusal | undefined>;

export class Worktodo {
	readonly text: ByteString;
	readonly assignments: readonly Assignment[];
	readonly #lines: readonly ByteString[];
	/**
	 * Shared by all versions of the same file, because parsing 10,000 lines takes most of a second.
	 */
	readonly #cache: ParseCache;
	/** The assignment in each line; undefined for comments and refused lines. */
	readonly #assignmentByLine: readonly (Assignment | undefined)[];

	/** previous: an earlier version of the same file. Its lines are not parsed again. */
	constructor(text: ByteString, previous?: Worktodo) {
		this.text = text;
		this.#lines = text.match(LINES) ?? [];
		this.#cache = previous === undefined ? new Map() : previous.#cache;
		this.#assignmentByLine = this.#lines.map((line) => {
			// A substring would keep the whole text in memory, so the cache gets a copy of the line.
			if (!this.#cache.has(line))
				this.#cache.set(Buffer.from(line, "latin1").toString("latin1"), parseLine(toReadable(line)));
			const parsed = this.#cache.get(line);
			return parsed instanceof Refusal ? undefined : parsed;
		});
		this.assignments = this.#assignmentByLine.filter((assignment) => assignment !== undefined);
	}

	get refused(): readonly { readonly line: string; readonly refusal: Refusal }[] {
		return this.#lines.flatMap((line) => {
			const parsed = this.#cache.get(line);
			return parsed instanceof Refusal ? [{ line: toReadable(line).trim(), refusal: parsed }] : [];
		});
	}

	/** Whether any line except a comment contains this exponent, even a refused line. */
	mentions(exponent: number): boolean {
		return this.#lines.some(
			(line) => this.#cache.get(line) !== undefined && new RegExp(`\\b${exponent}\\b`).test(line),
		);
	}

	/** Returns the assignments that match the key, the best match first. */
	matching(key: string): readonly Assignment[] {
		return matchingIndexes(key, this.#assignmentByLine).map((index) => this.#assignmentByLine[index]!);
	}

	/**
	 * Replaces the line that best matches the key, if there is one. Without a replacement, the line
	 * is removed.
	 */
	replaced(key: string, replacement?: ByteString): Worktodo {
		const [index] = matchingIndexes(key, this.#assignmentByLine);
		if (index === undefined) return this;
		const terminator = /[\r\n]*$/.exec(this.#lines[index]!)![0];
		return new Worktodo(
			this.#lines.with(index, replacement === undefined ? "" : replacement + terminator).join(""),
			this,
		);
	}

	appended(lines: ByteString): Worktodo {
		const isTerminated = this.text === "" || /[\r\n]$/.test(this.text);
		return new Worktodo(`${this.text}${isTerminated ? "" : "\n"}${lines}`, this);
	}
}

/**
 * Returns the lookup key of a line: "keyword,assignment id,exponent,parameters", such as
 * "Factor,N/A,110527,60,64". The parameters of a primality test are left out, because they say how
 * much factoring has been done, and change as the work proceeds. See assignment.ts for the kinds of
 * work.
 */
export function keyOf(assignment: Assignment): string {
	const key = `${assignment.keyword},${assignment.aid?.toUpperCase() ?? ""},${assignment.exponent}`;
	if (assignment.type === "TF") return `${key},${assignment.from},${assignment.to ?? ""}`;
	if (assignment.type === "P-1") return `${key},${JSON.stringify(assignment.bound)}`;
	return assignment.type === "Cert" ? `${key},${assignment.squarings}` : key;
}

/**
 * Returns the indexes of the lines whose keys have the same stablePart() as this key: exact matches
 * first, then those with its keyword, then the rest.
 */
export function matchingIndexes(key: string, lines: readonly (Assignment | undefined)[]): readonly number[] {
	const [keyword, , exponent] = key.split(",");
	const similarity = (index: number): number =>
		Number(keyOf(lines[index]!) === key) + Number(lines[index]!.keyword === keyword);
	return lines
		.flatMap((line, index) =>
			line?.exponent === Number(exponent) && stablePart(keyOf(line)) === stablePart(key) ? [index] : [],
		)
		.toSorted((a, b) => similarity(b) - similarity(a));
}

/**
 * Drops what AutoPrimeNet, the client of GIMPS's server, may change in a running line: its id, its
 * kind of test, and the parameters of the keyword Pfactor.
 */
function stablePart(key: string): string {
	const [keyword = "", , exponent, ...parameters] = key.split(",");
	if (/test|^doublecheck|^prp/i.test(keyword)) return `test,${exponent}`;
	return [keyword, exponent, ...(keyword === "Pfactor" ? [] : parameters)].join(",");
}

/** Decodes a line, and removes ASCII control characters other than tabs. */
function toReadable(line: ByteString): string {
	// oxlint-disable-next-line no-control-regex
	return fromByteString(line).replace(/[\u0000-\u0008\u000A-\u001F\u007F]/g, "");
}
