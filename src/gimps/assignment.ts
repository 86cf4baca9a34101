// Parses the lines of worktodo.txt. Most lines are assignments: pieces of work that GIMPS's server has handed out. For
// example,
//
//   PRP=0123456789ABCDEF0123456789ABCDEF,1,2,110527,-1,70,1
//
// has a keyword, an optional assignment id, the number k*b^n+c as k,b,n,c (here 2^110527 - 1), and fields that depend
// on the keyword. The kinds of work are primality tests (LL, PRP), searches for factors (TF for trial factoring, and
// P-1), and certificates (Cert), which verify the proof of another user's test. The parser reads the dialects of
// GIMPS's programs Prime95, PRPLL, Mlucas and AutoPrimeNet, and gives a reason for each line that it refuses. It does
// no I/O.
import type { TestKind } from "../engine/engine.ts";
import * as limits from "../engine/limits.ts";

interface BaseAssignment {
	readonly keyword: string;
	/** The assignment id as written: 32 hex digits, or a placeholder such as "N/A". */
	readonly aid: string | undefined;
	readonly exponent: number;
}

/**
 * The bounds of the two stages of P-1 factoring. If b2 is 0, this program chooses the second bound. If 0 < b2 <= b1,
 * the second stage is skipped.
 */
export type Bounds = Readonly<Record<"b1" | "b2", number>>;

export interface TestAssignment extends BaseAssignment {
	readonly type: "test";
	readonly kind: TestKind;
	/** Known, verified factors of 2^p - 1. If set, the PRP test runs on the cofactor left after dividing them out. */
	readonly knownFactors?: readonly string[];
	/** Trial factoring has found no factor below 2^tfBits. Undefined if the line does not mention trial factoring. */
	readonly tfBits: number | undefined;
	/**
	 * How many primality tests become unnecessary if a factor is found, which determines how much P-1 factoring is
	 * worthwhile. 0 if P-1 has been done or is not wanted.
	 */
	readonly testsSaved: number;
	/** The bounds for the P-1 factoring that precedes the test, if the line in worktodo.txt specifies them. */
	readonly bounds: Bounds | undefined;
	/** Fields meant for other programs, such as "FFT2=2560K,". They are preserved when the line is rewritten. */
	readonly hints: string;
}

/**
 * A trial factoring assignment: a search for factors between 2^from and 2^to. If `to` is undefined, this program
 * chooses it.
 */
interface TrialAssignment extends BaseAssignment {
	readonly type: "TF";
	readonly from: number;
	readonly to: number | undefined;
}

interface PMinusOneAssignment extends BaseAssignment {
	readonly type: "P-1";
	/** Either explicit P-1 bounds, or the values from which this program computes the best bounds. */
	readonly bound: Bounds | { readonly tfBits: number; readonly testsSaved: number };
}

export interface CertAssignment extends BaseAssignment {
	readonly type: "Cert";
	readonly squarings: number;
}

export type Assignment = TestAssignment | TrialAssignment | PMinusOneAssignment | CertAssignment;

/** The error for a line of worktodo.txt that this program cannot run. Its message gives the reason. */
export class Refusal extends Error {}
/**
 * The refusal of a line that is work for other programs, or just a note. Unlike other refusals, it is not a mistake
 * that the user should correct.
 */
export class Unsupported extends Refusal {}

/** A partly parsed line of worktodo.txt: the fields after its "=", and any P-1 bounds in front of its keyword. */
type LineParts = Pick<TestAssignment, "aid" | "hints" | "bounds"> & { readonly fields: readonly string[] };

/**
 * For each Lucas-Lehmer keyword, how many tests become unnecessary if a factor is found. A first test counts twice,
 * because it is always double-checked later.
 */
const TESTS_SAVED = { Test: 2, AdvancedTest: 2, DoubleCheck: 1 } as const;
/** The longest line accepted. Assignments have about 70 characters, or a few hundred with known factors. */
const MAX_LINE_LENGTH = 4_000;
/** The most squarings that a "Cert=" line may request. No certificate needs more than the longest primality test. */
const MAX_SQUARINGS = limits.MAX_TRANSFORM_EXPONENT;
/**
 * Matches "B1=...,B2=...;" (optional, from AutoPrimeNet), "Mersenne," (optional, from Mlucas), and "KEYWORD=FIELDS".
 */
const LINE = /^(?:(B[12]=[^;]*);)?\s*(?:Mersenne\s*,\s*)?([a-z]\w*)\s*=(.*)$/i;
/**
 * Matches the lines of worktodo.txt that are not comments. They start with a letter or, if the beginning of an
 * assignment was lost in copying, with a number or an assignment id.
 */
const NOT_A_COMMENT = /^\uFEFF?([a-z]|[\da-f]+\s*(,|$))/i;
/**
 * Matches an assignment id or a placeholder for one: "0", an empty field (as PRPLL writes), or any word (as mfaktc
 * allows). A word such as M86243 does not match, because it names an exponent.
 */
const AID = /^([0-9a-f]{32}|0||(?!m\d+$)[^\d"+.-][^"=]*)$/i;
const AID_OF_WRONG_LENGTH = /^(?!.{32}$)[\da-f]{16,}$/i;
const HINT = /^(FFT2?|EXT)=/i;
const NUMBER = /^\d{1,15}(\.\d{1,15})?$/;
/** Matches a P-1 bound. As in Prime95, scientific notation such as 1e6 is allowed. */
const BOUND = /^\d{1,20}(\.\d{1,20})?(e\+?\d{1,2})?$/i;
const UNSUPPORTED_KEYWORD = /^(ecm2?|ecmstage2n?|pplus1|advancedfactor)$/i;
/** Characters that word processors and web pages use in place of a minus sign. */
const DASHES = /[\u2010-\u2015\u2212]/g;

const PARSERS = new Map<string, (parts: LineParts) => Assignment>([
	["test", (parts) => parseLucasLehmer("Test", parts)],
	["advancedtest", (parts) => parseLucasLehmer("AdvancedTest", parts)],
	["doublecheck", (parts) => parseLucasLehmer("DoubleCheck", parts)],
	["prp", (parts) => parsePrp("PRP", parts)],
	["prpdc", (parts) => parsePrp("PRPDC", parts)],
	["factor", parseFactor],
	["pfactor", parsePfactor],
	["pminus1", parsePminus1],
	["cert", parseCert],
]);

/**
 * Parses one line of worktodo.txt, and returns undefined for a comment. GIMPS's programs treat an indented or quoted
 * assignment as a comment too, but this returns a Refusal for it, so that the user notices.
 */
export function parseLine(line: string): Assignment | Refusal | undefined {
	if (line.length > MAX_LINE_LENGTH) {
		return NOT_A_COMMENT.test(line.slice(0, 100))
			? new Refusal(`it is longer than ${MAX_LINE_LENGTH} characters`)
			: undefined;
	}

	const text = line.normalize("NFKC").replace(DASHES, "-");
	if (!NOT_A_COMMENT.test(text)) {
		const keyword = LINE.exec(text.replace(/^[\s"']+/, ""))?.[2]?.toLowerCase() ?? "";
		return PARSERS.has(keyword)
			? new Unsupported("it is indented or in quotes, so GIMPS's programs treat it as a comment")
			: undefined;
	}

	const [, prefix, keyword, rest] = LINE.exec(text.trim()) ?? [];
	if (keyword === undefined || rest === undefined) return new Unsupported("it is not an assignment");

	try {
		const parts = { ...splitFields(rest), bounds: prefix === undefined ? undefined : parseBoundsPrefix(prefix) };
		const parse = PARSERS.get(keyword.toLowerCase());
		if (parse !== undefined) return parse(parts);
		if (UNSUPPORTED_KEYWORD.test(keyword)) return new Unsupported(`${keyword} is not supported`);
		return new Unsupported(`"${keyword}" is not a known work type`);
	} catch (error) {
		if (error instanceof Refusal) return error;
		throw error;
	}
}

/**
 * Formats the assignment of a primality test as a line, for example to note in worktodo.txt how much factoring has been
 * done. Cofactor tests are not supported, since their lines are never rewritten.
 */
export function formatLine({
	keyword,
	aid,
	exponent,
	kind,
	tfBits = 0,
	testsSaved,
	bounds,
	hints,
}: TestAssignment): string {
	const prefix =
		bounds === undefined || testsSaved === 0 ? "" : `B1=${bounds.b1}${bounds.b2 === 0 ? "" : `,B2=${bounds.b2}`};`;
	const fields =
		kind === "LL" ? [exponent, tfBits, testsSaved === 0 ? 1 : 0] : [1, 2, exponent, -1, tfBits, testsSaved];
	return `${prefix}${keyword}=${aid === undefined ? "" : `${aid},`}${hints}${fields.join(",")}`;
}

/** Returns the assignment id, unless it is missing or a placeholder. */
export function serverId({ aid = "" }: Assignment): string | undefined {
	return /^[0-9a-f]{32}$/i.test(aid) ? aid : undefined;
}

/** The assignment id of any line, even a refused one, in upper case. */
export function idOfLine(line: string): string | undefined {
	return /=\s*([0-9a-f]{32})\s*,/i.exec(line)?.[1]?.toUpperCase();
}

/** Whether GIMPS's programs take this line for an assignment, and not for a note or a comment. */
export function isWork(line: string): boolean {
	const keyword = LINE.exec(line.slice(0, MAX_LINE_LENGTH).trimEnd())?.[2]?.toLowerCase() ?? "";
	return NOT_A_COMMENT.test(line.slice(0, 100)) && (PARSERS.has(keyword) || UNSUPPORTED_KEYWORD.test(keyword));
}

/** Parses `Test=p,bits,done`, where p is the exponent, bits is tfBits, and done is 0 if P-1 has not been run. */
function parseLucasLehmer(
	keyword: keyof typeof TESTS_SAVED,
	{ aid, hints, bounds, fields }: LineParts,
): TestAssignment {
	refuseKnownFactors(fields);
	const [p, bits, done] = atMost(3, isMersenne(fields) ? reduceToExponent(fields) : fields);
	const testsSaved = done !== undefined && parseNumber(done, "P-1 flag") === 0 ? TESTS_SAVED[keyword] : 0;
	return {
		type: "test",
		keyword,
		aid,
		exponent: parseExponent(p),
		kind: "LL",
		tfBits: parseBits(bits),
		testsSaved,
		hints,
		bounds,
	};
}

/** Parses `PRP=1,2,p,-1,bits,tests saved,base,residue type,"known factors"`, and PRPLL's short form `PRP=p`. */
function parsePrp(keyword: "PRP" | "PRPDC", { aid, hints, bounds, fields }: LineParts): TestAssignment {
	const [p, ...others] = fields.length < 4 ? fields : reduceToExponent(fields);
	const factorList = others.at(-1)?.startsWith('"') ? others.pop() : undefined;
	const [bits, saved = "0", base = "3", type = "5"] = atMost(4, others);
	// A base or residue type of 0 selects the default. Without known factors, residue type 5 is the same as type 1.
	if (![0, 3].includes(Number(base)) || ![0, 1, 5].includes(Number(type))) {
		throw new Unsupported(`only base 3 with residue type 1 or 5 is supported, not base ${base} with type ${type}`);
	}

	const testsSaved = parseNumber(saved, "tests saved");
	const test: TestAssignment = {
		type: "test",
		keyword,
		aid,
		exponent: parseExponent(p),
		kind: "PRP",
		tfBits: parseBits(bits),
		testsSaved,
		hints,
		bounds,
	};
	if (factorList === undefined) return test;
	if (Number(type) === 1) throw new Unsupported("cofactor tests require residue type 5, not 1");

	// Disable factoring before a cofactor test: it would only find the known factors again.
	return { ...test, knownFactors: parseKnownFactors(factorList, test.exponent), tfBits: undefined, testsSaved: 0 };
}

function parseKnownFactors(list: string, exponent: number): readonly string[] {
	if (!list.endsWith('"')) throw new Refusal("the factor list is missing its closing quote");
	const factors = list
		.slice(1, -1)
		.split(",")
		.map((factor) => factor.trim());
	const reason = limits.problemWithFactors(exponent, factors);
	if (reason !== undefined) throw new Refusal(reason);
	return factors;
}

/** Parses `Factor=p,from,to,"known factors"`, with both bounds in bits. An older form has no upper bound. */
function parseFactor({ aid, fields }: LineParts): TrialAssignment {
	const factorList = fields.findLast((field) => field.startsWith('"'));
	const [p, low, high] = atMost(3, fields.at(-1) === factorList ? fields.slice(0, -1) : fields);
	const exponent = parseExponent(p, limits.MAX_FACTORED_EXPONENT);
	const from = Math.floor(parseNumber(low, "bits"));
	const to = Number(high) === 0 ? undefined : parseBits(high);
	if (to !== undefined && to <= from) throw new Refusal(`the range from ${from} to ${to} bits is empty`);
	if (to !== undefined && (to > limits.MAX_FACTOR_BITS || limits.needsLargerK(exponent, to))) {
		throw new Refusal(`factors of ${to} bits are too large for this program`);
	}

	if (factorList !== undefined) refuseKnownDivisor(parseKnownFactors(factorList, exponent), from, to);
	return { type: "TF", keyword: "Factor", aid, exponent, from, to };
}

/** Trial factoring stops at the first divisor, so it cannot get past a known factor, or a product of such. */
function refuseKnownDivisor(factors: readonly string[], from: number, to: number = limits.MAX_FACTOR_BITS): void {
	const divisors = [1];
	for (const factor of factors) {
		const products = divisors.map((divisor) => divisor * Number(factor)).filter((product) => product < 2 ** to);
		if (products.some((product) => product >= 2 ** from)) {
			throw new Unsupported("its known factors would be found again in this range of bits");
		}
		divisors.push(...products);
	}
}

/**
 * Parses `Pfactor=1,2,p,-1,bits,tests saved`. An older form is `Pfactor=p,bits,flag`, where flag is 0 for a first test
 * and 1 for a double check. gpuowl's `B1=...;PFactor=p` needs only the exponent, since it states the bounds.
 */
function parsePfactor({ aid, bounds, fields }: LineParts): PMinusOneAssignment {
	const isOldForm = fields.length < 4;
	refuseKnownFactors(fields);
	const [p, bits, last] = atMost(3, isOldForm ? fields : reduceToExponent(fields));
	if (bits === undefined) {
		const exponent = parseExponent(p);
		if (bounds !== undefined) return { type: "P-1", keyword: "Pfactor", aid, exponent, bound: bounds };

		const fullLine = `Pfactor=${aid === undefined ? "" : `${aid},`}1,2,${exponent},-1,BITS,1`;
		throw new Refusal(`it does not say how far trial factoring has gone: write ${fullLine}, with BITS such as 76`);
	}

	const tfBits = parseNumber(bits, "bits");
	let testsSaved = parseNumber(last, isOldForm ? "double-check flag" : "tests saved");
	if (isOldForm) testsSaved = testsSaved === 0 ? TESTS_SAVED.Test : TESTS_SAVED.DoubleCheck;
	return { type: "P-1", keyword: "Pfactor", aid, exponent: parseExponent(p), bound: bounds ?? { tfBits, testsSaved } };
}

/** Parses `Pminus1=1,2,p,-1,B1,B2,bits,start of B2`. The last two fields are ignored. */
function parsePminus1({ aid, fields }: LineParts): PMinusOneAssignment {
	const [p, b1, b2 = "0", ...ignored] = reduceToExponent(fields);
	refuseKnownFactors(fields);
	for (const field of atMost(2, ignored)) parseNumber(field, "further fields");

	const bound = { b1: parseBound("B1", b1, limits.MAX_B1), b2: parseBound("B2", b2, limits.MAX_B2) };
	const reason = limits.problemWithBounds(bound);
	if (reason !== undefined) throw new Refusal(reason);

	return { type: "P-1", keyword: "Pminus1", aid, exponent: parseExponent(p), bound };
}

/** Parses `Cert=1,2,p,-1,squarings`. */
function parseCert({ aid, fields }: LineParts): CertAssignment {
	const [p, count] = atMost(2, reduceToExponent(fields));
	const squarings = parseNumber(count, "squarings");
	if (!Number.isInteger(squarings) || squarings < 1 || squarings > MAX_SQUARINGS) {
		throw new Refusal(`the number of squarings must be an integer from 1 to ${MAX_SQUARINGS}`);
	}
	return { type: "Cert", keyword: "Cert", aid, exponent: parseExponent(p), squarings };
}

function isMersenne([k, b, , c]: readonly string[]): boolean {
	return Number(k) === 1 && Number(b) === 2 && Number(c) === -1;
}

/** Replaces the leading fields 1,2,p,-1 by p. */
function reduceToExponent(fields: readonly string[]): string[] {
	if (!isMersenne(fields)) throw new Unsupported("it is not a Mersenne number (expected 1,2,p,-1)");
	return [fields[2]!, ...fields.slice(4)];
}

/** Throws Unsupported if the line lists known factors, which appear as a field in quotes. */
function refuseKnownFactors(fields: readonly string[]): void {
	if (fields.some((field) => field.startsWith('"'))) {
		throw new Unsupported("known factors are not supported for this work type");
	}
}

function atMost(count: number, fields: readonly string[]): readonly string[] {
	if (fields.length > count) throw new Refusal("it has too many fields");
	return fields;
}

function parseExponent(text = "", max: number = limits.MAX_TRANSFORM_EXPONENT): number {
	if (!/^\d{1,15}$/.test(text)) throw new Refusal(text ? `"${text}" is not an exponent` : "it has no exponent");
	const exponent = Number(text);
	if (exponent > max) throw new Refusal(`exponents above ${max} are too large for this kind of work`);
	if (exponent < 3 || !limits.isPrime(exponent)) throw new Refusal(`${exponent} is not a prime exponent of at least 3`);
	return exponent;
}

function parseBits(text: string | undefined): number | undefined {
	return text === undefined ? undefined : Math.floor(parseNumber(text, "bits"));
}

function parseNumber(text: string | undefined, name: string): number {
	if (text === undefined || text === "") throw new Refusal(`the field for its ${name} is missing`);
	if (!NUMBER.test(text)) throw new Refusal(`its ${name} must be a number, not "${text}"`);
	return Number(text);
}

function parseBound(name: string, text: string | undefined, max = Number.POSITIVE_INFINITY): number {
	if (text === undefined) throw new Refusal(`its ${name} is missing`);
	if (!BOUND.test(text)) throw new Refusal(`its ${name} is not a number`);
	const bound = Math.floor(Number(text));
	if (bound > max) throw new Refusal(`its ${name} is too large: ${text} (the maximum is ${max})`);
	return bound;
}

/**
 * Parses "B1=...,B2=..." in front of a line. These bounds are only recommendations, so numbers that are too large are
 * capped, and unusable ones dropped.
 */
function parseBoundsPrefix(text: string): Bounds | undefined {
	const find = (name: string): number =>
		parseBound(name, new RegExp(`${name}=([^,]*)`, "i").exec(text)?.[1]?.trim() ?? "0");
	const bounds = { b1: Math.min(find("B1"), limits.MAX_B1), b2: Math.min(find("B2"), limits.MAX_SUGGESTED_B2) };
	return limits.problemWithBounds(bounds) === undefined ? bounds : undefined;
}

/**
 * Splits the part of a line after "=" at commas outside quotes, and drops trailing empty fields. The leading assignment
 * id and hints such as "FFT2=2560K" are returned separately.
 */
function splitFields(text: string): Omit<LineParts, "bounds"> {
	const fields = text.match(/("[^"]*"|"[^"]+$|[^,"])+|(?<=^|,)(?=,|$)/g)?.map((field) => field.trim()) ?? [];
	while (fields.at(-1) === "") fields.pop();

	const [first = ""] = fields;
	if (AID_OF_WRONG_LENGTH.test(first)) throw new Refusal(`the assignment ID has ${first.length} hex digits, not 32`);

	const aid = fields.length > 1 && AID.test(first) ? fields.shift() : undefined;
	let hints = "";
	while (HINT.test(fields[0] ?? "")) hints += `${fields.shift()},`;
	return { aid, hints, fields };
}
