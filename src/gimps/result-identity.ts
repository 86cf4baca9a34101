// The identity of a result, such as "9719 PRP 5BBB4C012CDE27FB". It is stored in reported.txt, so it must not change.
import { claimsPrime, type ResultRecord } from "../search/record.ts";
import { type GimpsResult, knownFactorsOf } from "./result.ts";

/** A string that identifies a result, regardless of which program wrote its line and who is credited. */
export function identityOfRecord(record: ResultRecord): string {
	if (record.kind === "factor") return `${record.exponent} factor ${record.factor}`;
	return `${record.exponent} ${record.kind} ${claimsPrime(record) ? "prime" : record.res64}`;
}

/**
 * Like identityOfRecord(), but for a result line. Other programs may write lower-case digits, and no residue for a
 * prime.
 */
export function identityOfLine(result: GimpsResult): string {
	const { status, exponent, worktype, res64, factors } = result;
	if (status === "F") return `${Number(exponent)} factor ${String(factors)}`;

	const knownFactors = knownFactorsOf(result);
	if (knownFactors.length > 0) return `${Number(exponent)} cofactor ${knownFactors.join()}`;

	const kind = worktype === "LL" ? "LL" : "PRP";
	return `${Number(exponent)} ${kind} ${status === "P" ? "prime" : String(res64).toUpperCase()}`;
}

export function exponentOf(identity: string): number {
	return Number.parseInt(identity, 10);
}

export function isOfFactor(identity: string): boolean {
	return identity.includes(" factor ");
}
