// The JSON result lines that GIMPS's server accepts.
import { crc32 } from "node:zlib";
import { describe, expect, it } from "vitest";
import type { ResidueResult } from "../../src/engine/engine.ts";
import { VERSION } from "../../src/platform/version.ts";
import { gimpsCertificate, gimpsFactorResult, gimpsResult } from "../../src/gimps/result.ts";

const OPTIONS = { time: new Date("2026-11-25T08:09:10.999Z") };
const LL: ResidueResult = {
	exponent: 86249,
	kind: "LL",
	prime: false,
	res64: "0123456789ABCDEF",
	iterations: 86247,
	shift: 0,
	transformLength: 4608,
	roundOff: 0.1,
	errors: 0,
	seconds: 2,
};
const ORIGIN = `"program":{"name":"gimps-node","version":"${VERSION}"},"timestamp":"2026-11-25 08:09:10"`;

describe("a result line", () => {
	it("of an LL test has its shift, also if that is 0, and the same order of fields as in other programs", () => {
		const credit = { user: "me", computer: "lab7", aid: "0123456789ABCDEF0123456789ABCDEF" };
		expect(JSON.stringify(gimpsResult(LL, { ...OPTIONS, ...credit }))).toBe(
			`{"status":"C","exponent":86249,"worktype":"LL","res64":"0123456789ABCDEF","fft-length":4608,"shift-count":0,"error-code":"00000000",${ORIGIN},"user":"me","computer":"lab7","aid":"0123456789ABCDEF0123456789ABCDEF"}`,
		);
	});

	it("of a PRP test has the type of the residue and the numbers of errors", () => {
		const prp = { ...LL, kind: "PRP", res2048: "AB", shift: 7, errors: 3, failedChecks: 2 } as const;
		expect(JSON.stringify(gimpsResult(prp, OPTIONS))).toBe(
			`{"status":"C","exponent":86249,"worktype":"PRP-3","res64":"0123456789ABCDEF","residue-type":1,"res2048":"AB","fft-length":4608,"shift-count":7,"error-code":"00200100",${ORIGIN},"errors":{"gerbicz":2}}`,
		);
		expect(gimpsResult({ ...prp, prime: true }, OPTIONS)["res2048"]).toBeUndefined();
		// An interim residue is 3^(2^iterations). After all squarings the engine returns the residue of
		// the complete test.
		const types = [1000, prp.exponent].map((interim) => gimpsResult(prp, { ...OPTIONS, interim })["residue-type"]);
		expect(types).toEqual([3, 1]);
	});

	// Prime95 (inc_error_count): Jacobi from bit 4 on, round-off from bit 8, Gerbicz from bit 20; a
	// count stops at the end of its field.
	it.each([
		["LL", 0, 0, "00000000"],
		["LL", 1, 0, "00000100"],
		["LL", 5, 3, "00000230"],
		["LL", 99, 20, "00003FF0"],
		["PRP", 18, 17, "00F00100"],
	] as const)(
		"of %s with %i errors, of which checks found %i, has the error code %s",
		(kind, errors, failedChecks, code) => {
			expect(gimpsResult({ ...LL, kind, errors, failedChecks }, OPTIONS)["error-code"]).toBe(code);
			const certificate = {
				exponent: 61,
				squarings: 5,
				sha3: "",
				shift: 0,
				transformLength: 0,
				roundOff: 0,
				errors,
				failedChecks,
				seconds: 1,
			};
			if (kind === "PRP") {
				expect(gimpsCertificate(certificate, OPTIONS)).toMatchObject({
					"error-code": code,
					errors: { gerbicz: failedChecks },
				});
			}
		},
	);

	it("of trial factoring has the checksum that GIMPS's server requires", () => {
		const checksum = (text: string): string => crc32(text).toString(16).toUpperCase().padStart(8, "0");
		// The fields and the checksum of a line that another program wrote.
		expect(checksum("9147253;TF;;;62;63;1;;;mersenne_tf;1.4;;;Windows;x86_64;2026-10-03 22:49:17")).toBe("D3C07086");

		const trial = { exponent: 67, method: "TF", from: 20, bits: 28, seconds: 1 } as const;
		for (const factor of [null, "193707721"]) {
			const line = gimpsFactorResult({ ...trial, factor }, OPTIONS);
			const { os, architecture } = line["os"] as Readonly<Record<string, string>>;
			const fields = `67;TF;${factor ?? ""};;20;28;${factor === null ? 1 : 0};;;gimps-node;${VERSION};;;${os};${architecture};2026-11-25 08:09:10`;
			expect(line["checksum"]).toEqual({ version: 1, checksum: checksum(fields) });
		}
	});

	it("of a search for factors contains its bounds", () => {
		const search = { exponent: 67, factor: null, seconds: 1 };
		expect(JSON.stringify(gimpsFactorResult({ method: "TF", from: 20, bits: 24.7, ...search }, OPTIONS))).toContain(
			`{"status":"NF","exponent":67,"worktype":"TF","bitlo":20,"bithi":24,"rangecomplete":true,${ORIGIN},"os":{`,
		);

		const found = {
			method: "P-1",
			b1: 3000,
			b2: 90_000,
			transformLength: 1024,
			...search,
			factor: "193707721",
		} as const;
		const line = `{"status":"F","exponent":67,"worktype":"P-1","b1":3000,"b2":90000,"factors":["193707721"],"fft-length":1024,${ORIGIN}}`;
		expect(JSON.stringify(gimpsFactorResult(found, OPTIONS))).toBe(line);
		// The same applies if a test searched for factors first.
		expect(JSON.stringify(gimpsResult({ ...found, prime: false }, OPTIONS))).toBe(line);
	});
});
