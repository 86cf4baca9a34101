// Formats results as the JSON lines that GIMPS's programs write and its server accepts, following their field names and
// order. The program's name is our own, and the secret security code of GIMPS's program Prime95 is never imitated. The
// `worktype` of a line is a primality test (LL, or PRP-3 to base 3), a search for factors (TF for trial factoring, or
// P-1), or a certificate (Cert). A test's residue is the number that it ends with.
import { crc32 } from "node:zlib";
import { attempt } from "../common/attempt.ts";
import type {
	Certificate,
	FactoredResult,
	FactorResult,
	ProofSummary,
	ProofVerdict,
	ResidueResult,
	TestKind,
} from "../engine/engine.ts";
import { numberName } from "../engine/limits.ts";
import { VERSION } from "../platform/version.ts";
import { type ResultRecord, claimsPrime, toHex32 } from "../search/record.ts";
import type { Assignment } from "./assignment.ts";
import { type ByteString, fromByteString, withoutBom } from "./byte-string.ts";
import type { RunDetails } from "./run-details.ts";

export interface GimpsResultOptions {
	/** When the work ended. Default: now. */
	readonly time?: Date;
	/** Set if the test was asked to stop after this many iterations. The line then has no `status`. */
	readonly interim?: number | undefined;
	/** The user and computer that GIMPS credits. */
	readonly user?: string | undefined;
	readonly computer?: string | undefined;
	/** The id that GIMPS gave to the assignment, 32 hex digits. */
	readonly aid?: string | undefined;
}

/** For a stored result, which another version may have computed. AutoPrimeNet needs a `version`, if only "". */
type RecordOptions = GimpsResultOptions & { readonly version?: string };

/**
 * A result line. Its `status`, if any, is P (prime), C (composite), F (factor found) or NF (no factor found). Undefined
 * fields are left out of the JSON.
 */
export type GimpsResult = Readonly<Record<string, unknown>>;

/** The known details of a primality test. Values that were not recorded are omitted from the result line. */
type KnownTest = Pick<ResidueResult, "exponent" | "prime" | "kind" | "res64" | "knownFactors" | "isCofactorPrime"> &
	RunDetails & {
		readonly shift?: number | undefined;
		readonly proof?: Omit<ProofSummary, "file"> | undefined;
		/** Set if the node did not run this test, but verified another node's proof. */
		readonly isByProof?: true;
	};

export function gimpsResult(
	result: KnownTest | Omit<FactoredResult, "seconds">,
	options: GimpsResultOptions = {},
): GimpsResult {
	const { interim } = options;
	const { exponent } = result;
	if ("factor" in result) {
		const worktype = result.b1 === undefined ? "TF" : "P-1";
		const searched = { ...boundFields(result), factors: [result.factor], "fft-length": fftLength(result) };
		return { status: "F", exponent, worktype, ...searched, ...commonFields(options) };
	}

	const isPrp = result.kind === "PRP";
	const { knownFactors, isCofactorPrime = false } = result;
	const prime = result.prime || isCofactorPrime;
	const verdict = prime ? "P" : "C";

	// GIMPS calls the final residue of a PRP test type 1, or 5 for a cofactor, and an interim one type 3.
	const finalType = knownFactors === undefined ? 1 : 5;
	const residueType = interim === undefined || interim === exponent ? finalType : 3;
	return {
		status: interim === undefined ? verdict : undefined,
		exponent,
		worktype: isPrp ? "PRP-3" : "LL",
		iterations: interim,
		verified: result.isByProof,
		res64: isCofactorPrime ? undefined : result.res64,
		"residue-type": isPrp && !isCofactorPrime ? residueType : undefined,
		res2048: prime ? undefined : result.res2048,
		"fft-length": fftLength(result),
		"shift-count": result.shift,
		"error-code": errorCode(result),
		...commonFields(options, {
			errors: isPrp && result.errors !== undefined ? { gerbicz: result.failedChecks ?? 0 } : undefined,
			proof: result.proof === undefined ? undefined : proofFields(result.proof),
			"known-factors": knownFactors,
		}),
	};
}

export function gimpsProofVerdict(verdict: ProofVerdict): GimpsResult {
	const { number, exponent, base, refusal, prime, res64, residueType, multiplicity } = verdict;
	const isValid = refusal === null;
	const knownFactors = number.split("/").slice(1);
	const status = prime ? "P" : "C";
	return {
		status: isValid ? status : undefined,
		exponent,
		number,
		worktype: `PRP-${base}`,
		verified: isValid,
		refusal: refusal ?? undefined,
		res64: isValid ? res64 : undefined,
		"residue-type": isValid ? residueType : undefined,
		...commonFields(),
		proof: { ...proofFields(verdict.proof), multiplicity: multiplicity === 1 ? undefined : multiplicity },
		"known-factors": knownFactors.length > 0 ? knownFactors : undefined,
	};
}

export function gimpsCertificate(certificate: Certificate, options: GimpsResultOptions = {}): GimpsResult {
	const { exponent, squarings, sha3, shift, failedChecks = 0 } = certificate;
	return {
		exponent,
		worktype: "Cert",
		"sha3-hash": sha3,
		squarings,
		"fft-length": fftLength(certificate),
		"shift-count": shift,
		"error-code": errorCode(certificate),
		...commonFields(options, { errors: { gerbicz: failedChecks } }),
	};
}

function proofFields({ version, power, hashSize, md5 }: Omit<ProofSummary, "file">): GimpsResult {
	return { version, power, hashsize: hashSize, md5 };
}

export function gimpsFactorResult(result: FactorResult, options: GimpsResultOptions = {}): GimpsResult {
	const { exponent, method, factor } = result;
	const common = { status: factor === null ? "NF" : "F", exponent, worktype: method };
	const factors = factor === null ? undefined : [factor];
	// Include the FFT length in a P-1 result, because the server computes the credit from it.
	if (method === "P-1") {
		return { ...common, ...boundFields(result), factors, "fft-length": fftLength(result), ...commonFields(options) };
	}

	const searched = { bitlo: Math.floor(result.from), bithi: wholeBits(result.bits), rangecomplete: factor === null };
	return withChecksum({ ...common, ...searched, factors, ...commonFields(options), os: OPERATING_SYSTEM });
}

/**
 * Rounds down the bound of trial factoring. It is computed as a logarithm, so a rounding error can put it just below a
 * whole number.
 */
export function wholeBits(bits: number): number {
	return Math.floor(bits + 1e-9);
}

const OPERATING_SYSTEM = {
	os: { linux: "Linux", darwin: "macOS", win32: "Windows" }[process.platform as string] ?? process.platform,
	architecture: process.arch === "x64" ? "x86_64" : process.arch,
};

interface TrialFactoringResult extends GimpsResult {
	readonly factors?: readonly string[];
	readonly program: Readonly<Record<"name" | "version", string>>;
	readonly os: typeof OPERATING_SYSTEM;
}

/**
 * Adds the checksum that GIMPS has required for trial factoring since 2026, as mfaktc 0.24 defined it. Fields that our
 * lines do not have stay empty.
 */
function withChecksum(line: GimpsResult): GimpsResult {
	const { exponent, factors = [], bitlo, bithi, rangecomplete, program, os, timestamp } = line as TrialFactoringResult;
	const search = [exponent, "TF", factors.join(), "", bitlo, bithi, Number(rangecomplete), "", ""];
	const text = [...search, program.name, program.version, "", "", os.os, os.architecture, timestamp].join(";");
	return { ...line, checksum: { version: 1, checksum: toHex32(crc32(text)) } };
}

/** Whether this node did not compute the result itself, but imported the factor or verified another node's proof. */
export function isComputedByOthers(record: ResultRecord): boolean {
	return (record.kind === "factor" ? record.isListed : record.isByProof) === true;
}

/** Formats a result from a node's database as a GIMPS result line. `details` adds fields that the database lacks. */
export function gimpsRecordResult(
	record: ResultRecord,
	options: RecordOptions,
	details: RunDetails & Pick<KnownTest, "proof"> = {},
): GimpsResult {
	const { exponent } = record;
	if (record.kind === "factor") {
		const { factor, b1 } = record;
		if (b1 !== undefined) return gimpsResult({ ...details, exponent, prime: false, factor, b1 }, options);
		// The searched range is not stored, so report an incomplete search from 2^(bits-1) to 2^bits, the range that
		// contains the factor.
		const bits = BigInt(factor).toString(2).length;
		return gimpsFactorResult({ method: "TF", exponent, factor, from: bits - 1, bits, seconds: 0 }, options);
	}

	const shift = record.isByProof === true ? undefined : record.shift;
	return gimpsResult({ ...details, ...record, prime: claimsPrime(record), shift }, options);
}

function fftLength({ transformLength = 0 }: { readonly transformLength?: number }): number | undefined {
	return transformLength > 0 ? transformLength : undefined;
}

/**
 * Error counts in Prime95's layout: failed Jacobi checks in bits 4 to 7, round-off errors in bits 8 to 13, failed
 * Gerbicz checks in bits 20 to 23. Each count is capped to fit its bits. GIMPS's server uses them to judge how reliable
 * a Lucas-Lehmer test is.
 */
function errorCode(result: RunDetails & { readonly kind?: TestKind }): string | undefined {
	const { kind, errors, failedChecks = 0 } = result;
	if (errors === undefined) return undefined;
	const checks = Math.min(failedChecks, 0xf) << (kind === "LL" ? 4 : 20);
	const roundOff = Math.min(errors - failedChecks, 0x3f) << 8;
	return toHex32(checks | roundOff);
}

/** The fields of a result line for the P-1 bounds. B2 is omitted if there was no second stage. */
function boundFields({ b1 = 0, b2 = 0 }: { readonly b1?: number; readonly b2?: number }): GimpsResult {
	return { b1: b1 > 0 ? b1 : undefined, b2: b2 > b1 ? b2 : undefined };
}

/**
 * The fields that end most lines: program, time (UTC), and who gets the credit. `details` go after the time, as in
 * GIMPS's programs.
 */
function commonFields(
	{ time = new Date(), user, computer, aid, version = VERSION }: RecordOptions = {},
	details: GimpsResult = {},
): GimpsResult {
	const timestamp = time.toISOString().slice(0, 19).replace("T", " ");
	return { program: { name: "gimps-node", version }, timestamp, ...details, user, computer, aid };
}

/** The known factors that were divided out of the tested number. Empty unless the line is about a cofactor. */
export function knownFactorsOf(result: GimpsResult): string[] {
	return JSON.stringify(result["known-factors"] ?? []).match(/\d+/g) ?? [];
}

/** Whether the line reports a Mersenne prime. Status P is not enough, since a probably prime cofactor has it too. */
export function reportsMersennePrime(result: GimpsResult): boolean {
	return result["status"] === "P" && knownFactorsOf(result).length === 0;
}

/** The name of the tested number, such as M127, or M11/23 for a cofactor. */
export function numberOf(result: GimpsResult): string {
	return numberName(Number(result["exponent"]), knownFactorsOf(result));
}

/** Parses a result line. Returns an empty object if the line is not JSON. */
export function parseResult(line: ByteString): GimpsResult {
	return attempt(() => Object(JSON.parse(fromByteString(withoutBom(line)))), {});
}

/** Describes a result for users, with the values that they may want to compare. */
export function resultSentence(result: GimpsResult): string {
	const field = (name: string): string => String(result[name]);
	const number = numberOf(result);
	const proof = result["proof"] !== undefined ? ", with a proof" : "";
	if (result["status"] === "F") return `${number} has the factor ${field("factors")}, found by ${field("worktype")}`;
	if (result["worktype"] === "TF") return `${number} has no factor between 2^${field("bitlo")} and 2^${field("bithi")}`;
	if (result["worktype"] === "P-1") return `${number}: P-1 with B1 = ${field("b1")} found no factor`;
	if (result["worktype"] === "Cert") {
		return `${number}: proof certification complete, hash ${field("sha3-hash")}`;
	}

	if (reportsMersennePrime(result)) return `${number} is prime${proof}`;
	if (result["status"] === "P") return `the cofactor ${number} is a probable prime${proof}`;

	return `${number} is not prime: residue ${field("res64")}${proof}`;
}

/**
 * True if this result line completes the assignment. A factor completes any assignment for its exponent; other results
 * must be for the same work.
 */
export function completes(assignment: Assignment, line: string): boolean {
	const result = parseResult(line);
	const { exponent, status, worktype } = result;
	if (Number(exponent) !== assignment.exponent) return false;
	if (status === "F") return true;

	// Some programs write the names of fields in upper case.
	const isAtLeast = (name: string, min: number): boolean =>
		Number(result[name] ?? result[name.toUpperCase()] ?? 0) >= min;

	if (assignment.type === "test") {
		const isTest = worktype === "LL" || String(worktype).startsWith("PRP-");
		return isTest && numberOf(result) === numberName(assignment.exponent, assignment.knownFactors);
	}
	if (worktype !== assignment.type) return false;
	if (assignment.type === "TF") {
		return Number(result["bitlo"]) <= assignment.from && isAtLeast("bithi", assignment.to ?? 0);
	}
	if (assignment.type === "P-1") return !("b1" in assignment.bound) || isAtLeast("b1", assignment.bound.b1);

	return Number(result["squarings"]) === assignment.squarings;
}
