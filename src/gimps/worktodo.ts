// The content of worktodo.txt, the list of assignments. Removing or replacing a line preserves every byte of the other
// lines (see byte-string.ts). Users and other programs edit the file during the weeks that a test takes, so a line is
// looked up by its content (keyOf), not its position. Finding a line and commenting it out take the same time however
// long the list is.
import { getHeapStatistics } from "node:v8";
import { EngineError } from "../engine/engine.ts";
import {
	type Assignment,
	type CertAssignment,
	idOfLine,
	isWork,
	parseLine,
	Refusal,
	Unsupported,
} from "./assignment.ts";
import { type ByteString, fromByteString, withoutBom } from "./byte-string.ts";

/**
 * Matches a line with its terminator: LF, CR or CRLF. PowerShell's >> appends UTF-16, which puts a zero byte between CR
 * and LF.
 */
// oxlint-disable-next-line no-control-regex
const LINES = /[^\r\n]*(?:\r\u0000?\n|\r|\n)|[^\r\n]+$/g;

/** The heap budget per line. A parsed line takes about a third of it, and two versions of the list may be in memory. */
const HEAP_BYTES_PER_LINE = 1_500;
const MAX_LINES = Math.min(1_000_000, Math.floor(getHeapStatistics().heap_size_limit / HEAP_BYTES_PER_LINE));

/** The marker that overwrites the start of a finished line, which makes it a comment for all of GIMPS's programs. */
export const CROSSED_OUT: ByteString = ";~#~";

/** Matches a line that was commented out because the server cancelled its assignment. */
const DROPPED = /^\uFEFF?; dropped by the server \(([a-z ]+)\): (.*)$/;

/** A line of worktodo.txt that cannot be run, with the reason. */
export interface UnusableLine {
	readonly line: string;
	readonly reason: string;
}

interface RefusedLine extends UnusableLine {
	/** Whether GIMPS programs treat the line as an assignment, rather than as a note or a comment. */
	readonly isWork: boolean;
	/** Whether the user should correct the line. False for notes, and for work that only other programs do. */
	readonly isMistake: boolean;
}

interface Line {
	text: ByteString;
	/** Where the line starts in the whole text. */
	offset: number;
	assignment: Assignment | undefined;
}

export class Worktodo {
	readonly refused: RefusedLine[] = [];
	readonly dropped: UnusableLine[] = [];
	#lines: Line[] = [];
	/** The lines with an assignment, in the order of the file. */
	readonly #open = new Set<Line>();
	readonly #certificates = new Set<Line>();
	readonly #byExponent = new Map<number, Line[]>();
	#hasCrossedOutLines = false;

	/**
	 * Parses the text of worktodo.txt. `previous` is the same file as it was last read, whose assignments are not
	 * parsed again. Throws EngineError if there are too many lines.
	 */
	constructor(text: ByteString, previous?: Worktodo) {
		if (text.matchAll(LINES).drop(MAX_LINES).next().done !== true) {
			throw new EngineError(
				`the work list has more than ${MAX_LINES} lines: shorten the worktodo files, and add the rest later`,
			);
		}
		const known = new Map(previous && previous.#open.values().map((line) => [line.text, line.assignment]));
		for (const { 0: line, index: offset } of text.matchAll(LINES)) {
			this.#add({ text: line, offset, assignment: known.get(line) ?? this.#parse(line) });
			// Reuse each parsed assignment only once, so that duplicate lines get distinct objects.
			known.delete(line);
		}
	}

	get text(): ByteString {
		return this.#lines.map(({ text }) => text).join("");
	}

	/** The length of `text`. */
	get bytes(): number {
		const last = this.#lines.at(-1);
		return last === undefined ? 0 : last.offset + last.text.length;
	}

	get hasCrossedOutLines(): boolean {
		return this.#hasCrossedOutLines;
	}

	/** The number of assignments. */
	get size(): number {
		return this.#open.size;
	}

	/** A new array of all assignments. To read only the first few, iterate over the Worktodo itself. */
	get assignments(): readonly Assignment[] {
		return [...this];
	}

	*[Symbol.iterator](): Generator<Assignment> {
		for (const { assignment } of this.#open) yield assignment!;
	}

	get certificates(): readonly CertAssignment[] {
		return Array.from(this.#certificates, ({ assignment }) => assignment as CertAssignment);
	}

	/** The assignments for these exponents, in the order of the file. */
	forExponents(exponents: Iterable<number>): readonly Assignment[] {
		const lines = [...exponents].flatMap((exponent) => this.#byExponent.get(exponent) ?? []);
		return lines.toSorted((a, b) => a.offset - b.offset).flatMap(({ assignment }) => assignment ?? []);
	}

	/** The lines that were refused or cancelled by the server, and those among `blocked` that are still listed. */
	setAside(blocked: readonly UnusableLine[]): UnusableLine[] {
		// Look up each number in those lines as an exponent, because `work` cannot scan a long list every few seconds.
		const numbers = [...blocked, ...this.dropped].flatMap(({ line }) => line.match(/\d+/g) ?? []).map(Number);
		const listed = new Set(this.forExponents(new Set(numbers)).map((assignment) => this.lineOf(assignment)));
		const withoutId = (line: string): string => line.replace(/=\s*([0-9a-f]{32}|N\/A),/i, "=");
		const continued = new Set(Array.from(listed, withoutId));
		return [
			...this.refused,
			...blocked.filter(({ line }) => listed.has(line)),
			...this.dropped.filter(({ line }) => !continued.has(withoutId(line))),
		].map(({ line, reason }) => ({ line, reason }));
	}

	/** Whether any line except a comment is about this exponent, even a refused line. */
	mentions(exponent: number): boolean {
		return this.linesAbout(exponent).length > 0;
	}

	/** The lines for this exponent, including refused lines but not comments. */
	linesAbout(exponent: number): string[] {
		const pattern = new RegExp(`\\b${exponent}\\b`);
		const refused = this.refused.map(({ line }) => line).filter((line) => pattern.test(line));
		return [...this.forExponents([exponent]).map((assignment) => this.lineOf(assignment)), ...refused];
	}

	/** The line of one of this list's assignments, as users should see it. */
	lineOf(assignment: Assignment): string {
		const line = this.#byExponent.get(assignment.exponent)?.find((each) => each.assignment === assignment);
		return shown(line?.text ?? "");
	}

	/**
	 * Comments out the lines with this id. Returns the new list and the first such line, or undefined if there is none.
	 * `cause` is the server's response in lower case.
	 */
	withDropped(id: string, cause: string) {
		const hasId = ({ text }: Line): boolean => idOfLine(text) === id && isWork(shown(text));
		const first = this.#lines.find(hasId);
		if (first === undefined) return undefined;

		const prefix = `; dropped by the server (${cause}): `;
		const texts = this.#lines.map((line) => (hasId(line) ? withPrefix(line.text, prefix) : line.text));
		const dropped = { ...describeDropped(shown(first.text), cause), assignment: first.assignment };
		return { list: new Worktodo(texts.join(""), this), dropped };
	}

	/** Returns the assignments that match the key, the best match first. */
	matching(key: string): readonly Assignment[] {
		return this.#matchingLines(key).map(({ assignment }) => assignment!);
	}

	/**
	 * Turns the line that best matches the key into a comment of the same length. `write` receives the original line and
	 * its offset, and may return false to cancel the change. Returns whether a line was crossed out.
	 */
	crossOut(key: string, write = (_text: ByteString, _offset: number): boolean => true): boolean {
		const [line] = this.#matchingLines(key);
		if (line === undefined || !write(line.text, line.offset)) return false;

		line.text = CROSSED_OUT + line.text.slice(CROSSED_OUT.length);
		line.assignment = undefined;
		this.#open.delete(line);
		this.#certificates.delete(line);
		this.#hasCrossedOutLines = true;
		return true;
	}

	/**
	 * Replaces the line that best matches the key, if there is one, by another form of the same assignment. Without a
	 * replacement, the line is removed.
	 */
	replace(key: string, replacement?: ByteString): this {
		const [line] = this.#matchingLines(key);
		const assignment = this.#parse(replacement ?? "");
		if (line === undefined || assignment === undefined) {
			this.crossOut(key);
		} else {
			line.text = replacement + /[\r\n]*$/.exec(line.text)![0];
			line.assignment = assignment;
		}
		return this.removeCrossedOut();
	}

	removeCrossedOut(): this {
		this.#lines = this.#lines.filter(({ text }) => !text.startsWith(CROSSED_OUT));
		this.#hasCrossedOutLines = false;
		let offset = 0;
		for (const line of this.#lines) {
			line.offset = offset;
			offset += line.text.length;
		}
		return this;
	}

	/** Returns a new list with these lines appended. */
	appended(lines: ByteString): Worktodo {
		const { text } = this;
		const isTerminated = text === "" || /[\r\n]$/.test(text);
		return new Worktodo(`${text}${isTerminated ? "" : "\n"}${lines}`, this);
	}

	#add(line: Line): void {
		const { text, assignment } = line;
		this.#lines.push(line);
		this.#hasCrossedOutLines ||= text.startsWith(CROSSED_OUT);
		if (assignment === undefined) return;

		this.#open.add(line);
		if (assignment.type === "Cert") this.#certificates.add(line);

		const others = this.#byExponent.get(assignment.exponent);
		if (others === undefined) this.#byExponent.set(assignment.exponent, [line]);
		else others.push(line);
	}

	/**
	 * Parses one line into an assignment. Returns undefined for a comment or an unusable line, and adds the latter to
	 * `refused`.
	 */
	#parse(text: ByteString): Assignment | undefined {
		const line = toReadable(text);
		const [, cause, droppedLine] = DROPPED.exec(line) ?? [];
		if (cause !== undefined && droppedLine !== undefined) this.dropped.push(describeDropped(droppedLine, cause));

		const parsed = parseLine(line);
		if (!(parsed instanceof Refusal)) return parsed;

		const isMistake = !(parsed instanceof Unsupported);
		this.refused.push({ line: line.trim(), reason: parsed.message, isMistake, isWork: isWork(line) });
		return undefined;
	}

	#matchingLines(key: string): Line[] {
		const [, , exponent] = key.split(",");
		const lines = this.#byExponent.get(Number(exponent)) ?? [];
		const assignments = lines.map(({ assignment }) => assignment);
		return matchingIndexes(key, assignments).map((index) => lines[index]!);
	}
}

/**
 * Returns the lookup key of a line: "keyword,assignment id,exponent,parameters", such as "Factor,N/A,110527,60,64". Of
 * a primality test's parameters only the known factors count. The others say how much factoring has been done, and
 * change as the work proceeds. See assignment.ts for the kinds of work.
 */
export function keyOf(assignment: Assignment): string {
	const key = `${assignment.keyword},${assignment.aid?.toUpperCase() ?? ""},${assignment.exponent}`;
	if (assignment.type === "TF") return `${key},${assignment.from},${assignment.to ?? ""}`;
	if (assignment.type === "P-1") return `${key},${JSON.stringify(assignment.bound)}`;
	if (assignment.type === "Cert") return `${key},${assignment.squarings}`;
	return [key, ...(assignment.knownFactors ?? [])].join(",");
}

/**
 * Returns the indexes of the lines whose keys have the same stablePart() as this key: exact matches first, then those
 * with its keyword, then the rest.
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
 * Returns a line's key without the parts that AutoPrimeNet may change while the assignment runs: the assignment id, the
 * kind of test, and the parameters of a "Pfactor=" line.
 */
function stablePart(key: string): string {
	const [keyword = "", , exponent, ...parameters] = key.split(",");
	if (/test|^doublecheck|^prp/i.test(keyword)) return ["test", exponent, ...parameters].join(",");
	return [keyword, exponent, ...(keyword === "Pfactor" ? [] : parameters)].join(",");
}

function describeDropped(line: string, cause: string): UnusableLine {
	const withoutId = line.replace(/[0-9a-f]{32}/i, "N/A");
	const remedy = `any checkpoint has been kept. To continue anyway, write ${withoutId} to worktodo.add`;
	return { line, reason: `the GIMPS server responded with "${cause}"; ${remedy}` };
}

/** Prepends `prefix` to a line. A byte-order mark stays in front. */
function withPrefix(text: ByteString, prefix: ByteString): ByteString {
	const rest = withoutBom(text);
	const bom = text.slice(0, text.length - rest.length);
	return bom + prefix + rest;
}

function shown(text: ByteString): string {
	return toReadable(text).trim();
}

/** Decodes a line, and removes ASCII control characters other than tabs. */
function toReadable(line: ByteString): string {
	// oxlint-disable-next-line no-control-regex
	return fromByteString(line).replace(/[\u0000-\u0008\u000A-\u001F\u007F]/g, "");
}
