// The kinds of work into which faults are injected, and what counts as their right result.
import { readFileSync, writeFileSync } from "node:fs";
import { hash } from "node:crypto";
import { join } from "node:path";
import type { TestKind } from "../../../src/engine/engine.ts";
import type { WorkOrder, WorkResult } from "../../../src/engine/process/messages.ts";
import { encodeProof, referenceProof } from "../proof/reference-proof.ts";
import { fermatResidue, hex64, lucasLehmerResidue, powerResidue, residueBytes } from "../reference.ts";

export interface Scenario {
	readonly name: string;
	readonly group: "PRP" | "LL" | "P-1";
	/** May write input files into the folder. */
	readonly orders: (dataDir: string) => WorkOrder[];
	/** The fields that each result must have. */
	readonly expected: () => readonly Record<string, unknown>[];
	/** Default: true. */
	readonly hasFolder?: boolean;
}

/** 2^1279 - 1 is prime, and 2^1277 - 1 has no known factor. */
const [PRIME, COMPOSITE] = [1_279, 1_277];
/** The same for exponents that are squared with BigInt. */
const [SMALL_PRIME, SMALL_COMPOSITE] = [521, 523];
const LANE_EXPONENTS = [601, 607, 613, 617, 619, 631, 641, 643];
const POWER = 2;

function expectedResult(exponent: number, kind: TestKind) {
	if (kind === "LL") {
		const residue = lucasLehmerResidue(exponent, exponent - 2);
		return { exponent, kind, prime: residue === 0n, res64: hex64(residue) };
	}
	const residue = fermatResidue(exponent);
	const res2048 = residue.toString(16).toUpperCase().padStart(512, "0");
	return { exponent, kind, prime: residue === 1n, res64: hex64(residue), res2048 };
}

/** Primes are not confirmed, as in `work` and in a node that makes proofs. */
function tests(name: string, kind: TestKind, exponents: readonly number[], hasProof = false): Scenario {
	let expected: Record<string, unknown>[] | undefined;
	const request = { type: "test", kind, factorFirst: false, confirm: false } as const;
	return {
		name,
		group: kind,
		orders: (dataDir) =>
			exponents.map((exponent) => ({
				...request,
				exponent,
				...(hasProof && { proof: { power: POWER, file: join(dataDir, "test.proof") } }),
			})),
		expected: () => (expected ??= exponents.map((exponent) => expectedResult(exponent, kind))),
	};
}

function proofOf(exponent: number, power: number): Buffer {
	const modulus = (1n << BigInt(exponent)) - 1n;
	return encodeProof(referenceProof({ number: `M${exponent}`, modulus, squarings: exponent, power }));
}

const PROOFS = [PRIME, COMPOSITE, SMALL_PRIME, SMALL_COMPOSITE].flatMap((exponent) =>
	[1, POWER].map((power) => proofOf(exponent, power)),
);
const PROOF_MD5S = new Set(PROOFS.map((proof) => hash("md5", proof)));

function withFile(dataDir: string, content: Uint8Array): string {
	writeFileSync(join(dataDir, "input"), content);
	return join(dataDir, "input");
}

const START = residueBytes(powerResidue(COMPOSITE, 50), COMPOSITE);
const CERTIFIED = hash("sha3-256", residueBytes(powerResidue(COMPOSITE, 750), COMPOSITE), "buffer");

function pMinusOne(name: string, exponent: number, b1: number, b2: number, factor: string): Scenario {
	const orders = (): WorkOrder[] => [{ type: "factor", exponent, search: { method: "P-1", b1, b2 } }];
	return { name, group: "P-1", orders, expected: () => [{ exponent, factor }] };
}

const WITH_BIGINT: readonly Scenario[] = [SMALL_PRIME, SMALL_COMPOSITE].flatMap((exponent) => [
	tests(`PRP of M${exponent}`, "PRP", [exponent]),
	tests(`PRP of M${exponent}, with a proof`, "PRP", [exponent], true),
	{ ...tests(`PRP of M${exponent}, without saves`, "PRP", [exponent]), hasFolder: false },
]);

export const SCENARIOS: readonly Scenario[] = [
	// These take a fraction of the time of the others, so they occur three times.
	...WITH_BIGINT,
	...WITH_BIGINT,
	...WITH_BIGINT,
	tests("PRP of a prime", "PRP", [PRIME]),
	tests("PRP of a composite", "PRP", [COMPOSITE]),
	tests("PRP of a prime, with a proof", "PRP", [PRIME], true),
	tests("PRP of a composite, with a proof", "PRP", [COMPOSITE], true),
	tests("PRP side by side", "PRP", LANE_EXPONENTS),
	{
		name: "certificate",
		group: "PRP",
		orders: (dataDir) => {
			const file = withFile(dataDir, Buffer.concat([Buffer.from(hash("md5", START)), START]));
			return [{ type: "certify", exponent: COMPOSITE, squarings: 700, file }];
		},
		expected: () => [{ sha3: Buffer.from(CERTIFIED.toReversed()).toString("hex").toUpperCase() }],
	},
	{
		name: "verification of a prime's proof",
		group: "PRP",
		orders: (dataDir) => [{ type: "verify", file: withFile(dataDir, PROOFS[1]!) }],
		expected: () => [{ exponent: PRIME, prime: true, res64: hex64(1n), refusal: null }],
	},
	tests("LL of a prime", "LL", [PRIME]),
	tests("LL of a composite", "LL", [COMPOSITE]),
	tests("LL side by side", "LL", LANE_EXPONENTS),
	pMinusOne("first stage of P-1", 1_303, 500, 0, "10444849"),
	pMinusOne("both stages of P-1", 1_303, 100, 3_000, "10444849"),
];

/** Returns what is wrong with a result, if anything. */
export function mistakeIn(result: WorkResult, expected: Record<string, unknown>): string | undefined {
	if ("refusal" in result && result.refusal !== null) {
		// The refusal of a file that was damaged on the disk is right.
		const isDamaged = !PROOF_MD5S.has(hash("md5", readFileSync(result.proof.file)));
		return isDamaged ? undefined : `a valid proof is refused: ${result.refusal}`;
	}
	if ("kind" in result && result.proof !== undefined && !PROOF_MD5S.has(result.proof.md5)) return "its proof is false";
	const wrong = Object.keys(expected).find((key) => Reflect.get(result, key) !== expected[key]);
	return wrong && `${wrong} is ${String(Reflect.get(result, wrong)).slice(-16)}`;
}
