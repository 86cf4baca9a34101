// Parsing and formatting the lines of worktodo.txt, in the forms that the programs of GIMPS use.
import { describe, expect, it } from "vitest";
import {
	type Assignment,
	formatLine,
	parseLine,
	Refusal,
	serverId,
	type TestAssignment,
	Unsupported,
} from "../../src/gimps/assignment.ts";
import { keyOf, matchingIndexes } from "../../src/gimps/worktodo.ts";

const AID = "0123456789ABCDEF0123456789abcdef";

function read(line: string): Assignment {
	const parsed = parseLine(line);
	if (parsed === undefined || parsed instanceof Refusal) throw new Error(`${line}: ${parsed?.message ?? "a comment"}`);
	return parsed;
}

function refusal(line: string): { readonly reason?: string; readonly isUnsupported?: boolean } {
	const parsed = parseLine(line);
	return parsed instanceof Refusal ? { reason: parsed.message, isUnsupported: parsed instanceof Unsupported } : {};
}

/** The fields that identify an LL test and a PRP test in an assignment. */
const LL = { type: "test", kind: "LL" };
const PRP = { type: "test", kind: "PRP" };

describe("a line of a work file", () => {
	// The forms that Prime95 30 and 31 (commonc.c), PRPLL (Worktodo.cpp), Mlucas 21 (Mlucas.c) and
	// AutoPrimeNet (autoprimenet.py) read or write.
	it.each<[string, Partial<Record<string, unknown>>]>([
		// Prime95 leaves out the last fields if factoring is done.
		["Test=86243", { ...LL, keyword: "Test", aid: undefined, exponent: 86243, tfBits: undefined, testsSaved: 0 }],
		[`Test=${AID},86243`, { ...LL, aid: AID, exponent: 86243 }],
		[`Test=${AID},86243,64,1`, { ...LL, aid: AID, tfBits: 64, testsSaved: 0 }],
		["Test=86243,64,0", { tfBits: 64, testsSaved: 2 }],
		["Test=N/A,86243,64", { aid: "N/A", tfBits: 64, testsSaved: 0 }],
		["DoubleCheck=N/A,86243,64,0", { ...LL, keyword: "DoubleCheck", testsSaved: 1 }],
		["AdvancedTest=86243", { ...LL, keyword: "AdvancedTest", exponent: 86243, tfBits: undefined }],
		// Prime95 adds one or two notes for itself.
		["Test=N/A,FFT2=2560K,9941,60,1", { ...LL, aid: "N/A", exponent: 9941, tfBits: 60, hints: "FFT2=2560K," }],
		[
			`PRP=${AID},FFT=4M,EXT=abc,1,2,86243,-1,77,0`,
			{ ...PRP, aid: AID, exponent: 86243, tfBits: 77, hints: "FFT=4M,EXT=abc," },
		],
		["Factor=FFT2=262144,60000359,70,71", { type: "TF", exponent: 60_000_359, from: 70, to: 71 }],
		["PRP=1,2,86243,-1", { ...PRP, tfBits: undefined, testsSaved: 0 }],
		[`PRP=${AID},1,2,86243,-1,76,1.3`, { ...PRP, aid: AID, exponent: 86243, tfBits: 76, testsSaved: 1.3 }],
		["PRP=N/A,1,2,86243,-1,99,0,3,1", { ...PRP, tfBits: 99, testsSaved: 0 }],
		// 0 means the default. Type 5 differs from type 1 only by the known factors.
		["PRP=N/A,1,2,86243,-1,76,0,0,0", { ...PRP, tfBits: 76 }],
		["PRPDC=n/a,1,2,86243,-1,76,0,3,5", { ...PRP, keyword: "PRPDC", aid: "n/a", testsSaved: 0 }],
		[`Factor=${AID},60000359,70,71`, { type: "TF", exponent: 60_000_359, from: 70, to: 71 }],
		// Trial factoring needs no transform, so the exponent can be large.
		["Factor=N/A,332192831,70,71", { type: "TF", exponent: 332_192_831 }],
		["Factor=60000359,70", { type: "TF", from: 70, to: undefined }],
		["Factor=60000359,70,0", { type: "TF", from: 70, to: undefined }],
		["Pfactor=N/A,1,2,86243,-1,76,2", { type: "P-1", bound: { tfBits: 76, testsSaved: 2 } }],
		["B1=20000,B2=600000;PFactor=86243", { type: "P-1", bound: { b1: 20_000, b2: 600_000 } }],
		["Pfactor=86243,76,0", { type: "P-1", bound: { tfBits: 76, testsSaved: 2 } }],
		["Pfactor=86243,76,1", { type: "P-1", bound: { tfBits: 76, testsSaved: 1 } }],
		["Pminus1=1,2,86243,-1,10000,300000", { type: "P-1", bound: { b1: 10_000, b2: 300_000 } }],
		// Prime95 does not accept this line.
		["Pminus1=1,2,86243,-1,10000", { type: "P-1", bound: { b1: 10_000, b2: 0 } }],
		["Pminus1=N/A,1,2,86243,-1,10000,0,76", { type: "P-1", bound: { b1: 10_000, b2: 0 } }],
		["Pminus1=N/A,1,2,86243,-1,10000,300000,76,20000", { type: "P-1", bound: { b1: 10_000, b2: 300_000 } }],
		["Pminus1=N/A,1,2,86243,-1,1e6,3.5e7,76", { type: "P-1", bound: { b1: 1_000_000, b2: 35_000_000 } }],
		[`Cert=${AID},1,2,86243,-1,1000`, { type: "Cert", aid: AID, exponent: 86243, squarings: 1000 }],
		// PRPLL
		["PRP=86243", { ...PRP, exponent: 86243 }],
		[`PRP=${AID},86243`, { ...PRP, aid: AID, exponent: 86243 }],
		["PRP=,1,2,86243,-1,77,0", { ...PRP, aid: "", exponent: 86243, tfBits: 77 }],
		["Test=1,2,86243,-1", { ...LL, exponent: 86243 }],
		// Mlucas
		["Mersenne,Test=86243,64,1", { ...LL, exponent: 86243 }],
		["Test= 86243", { ...LL, exponent: 86243 }],
		// mfakto and mfaktc accept any word instead of the id.
		["Factor=abc,66362159,40,45", { type: "TF", aid: "abc", exponent: 66_362_159, from: 40, to: 45 }],
		["Factor=<AID>,66362159,40,45", { type: "TF", exponent: 66_362_159 }],
		["Test=none,86243,64,1", { ...LL, exponent: 86243, tfBits: 64 }],
		["Pfactor=h\u00E4l 2,1,2,86243,-1,76,2", { type: "P-1", exponent: 86243 }],
		// AutoPrimeNet writes 0 if there is no id, puts the bounds of P-1 first, and has its own
		// spelling.
		["Test=0,86243,64,1", { ...LL, aid: "0", exponent: 86243 }],
		[`B1=20000;PRP=${AID},1,2,86243,-1,64,1`, { ...PRP, aid: AID, testsSaved: 1, bounds: { b1: 20_000, b2: 0 } }],
		["B1=20000,B2=600000;PRP=N/A,1,2,86243,-1,64,1", { ...PRP, bounds: { b1: 20_000, b2: 600_000 } }],
		["B2=600000;PRP=N/A,1,2,86243,-1,64,1", { ...PRP, testsSaved: 1 }],
		["B1=20000,B2=99000000000;Test=86243,64,0", { ...LL, bounds: { b1: 20_000, b2: 1_000_000_000 } }],
		["B1=20000,B2=600000;PFactor=N/A,1,2,86243,-1,64,1", { type: "P-1", bound: { b1: 20_000, b2: 600_000 } }],
		["PMinus1=0,1,2,86243,-1,10000,300000,76", { type: "P-1", aid: "0", bound: { b1: 10_000, b2: 300_000 } }],
		["CERT=n/a,1,2,86243,-1,1,,\r", { type: "Cert", keyword: "Cert", squarings: 1 }],
	])("%s", (line, expected) => expect(read(line)).toMatchObject(expected));

	it("can be in upper or lower case, have Windows line ends or trailing commas and spaces, or be copied from a web page", () => {
		const plain = read(`PRP=${AID},1,2,86243,-1,64,1`);
		for (const variant of [
			`PRP=${AID},1,2,86243,-1,64,1\r`,
			`prp=${AID}, 1, 2, 86243 ,-1,64,1,,\r`,
			`pRp =${AID},1,2,86243,-1,64,1  `,
			`\uFEFFPRP=${AID},1,2,86243,-1,64,1`,
			`PRP=${AID},1,2,86243,\u22121,64,1`,
			`PRP\u00A0=\t${AID},1,2,86243,\u20131,64,1\u00A0`,
		]) {
			expect(read(variant)).toEqual(plain);
		}
	});

	it.each([
		"",
		"  ",
		"; a word",
		"# 5",
		"[Worker #1]",
		"// Test=61",
		";;MOVED;;[Worker #5]",
		"\r",
		"12=3",
		"  2026: my lines",
	])("%j is a comment", (line) => expect(parseLine(line)).toBeUndefined());

	it("has a GIMPS id only if there are 32 hexadecimal digits", () => {
		const ids = [
			`Test=${AID},86243`,
			"Test=abc,86243",
			`Test=${"g".repeat(32)},86243`,
			"Test=N/A,86243",
			"Test=0,86243",
			"Test=86243",
		];
		expect(ids.map((line) => serverId(read(line)))).toEqual([AID, ...Array.from({ length: 5 })]);
	});

	it.each([
		[`Cert=${AID},1,2,86243,-1`, "squarings"],
		[`Cert=${AID},1,2,86243,-1,0`, "squarings"],
		[`Cert=${AID},1,2,86243,-1,400000001`, "squarings"],
		[`Cert=${AID},3,2,86243,-1,1000`, "Mersenne"],
		["ECM2=N/A,1,2,86243,-1,50000,5000000,3", "ECM2 is not supported"],
		["ECM=1,2,86243,-1,50000", "ECM is not supported"],
		['ECMSTAGE2N="m86243.ecm",0', "ECMSTAGE2N is not supported"],
		["Pplus1=1,2,86243,-1,50000,5000000,1", "Pplus1 is not supported"],
		["Fermat,Test=24", "not an assignment"],
		["Tset=86243", '"Tset" is not a known work type'],
		["Test", "not an assignment"],
		["Test=", "no exponent"],
		["Test=86244", "not a prime exponent"],
		["Test=2", "of at least 3"],
		["Test=999999999989", "too large"],
		["Test=86243,x,0", 'its bits must be a number, not "x"'],
		["Test=86243,64,1 ; mine", 'its P-1 flag must be a number, not "1 ; mine"'],
		["Test=M86243", '"M86243" is not an exponent'],
		["Test=M86243,61,1", '"M86243" is not an exponent'],
		["Test=86243,64,1,9", "too many fields"],
		['Test=10007,64,1,"240169"', "known factors are not supported"],
		['Factor=10007,17,30,"240169"', "known factors would be found again"],
		['Factor=29,17,19,"233,1103"', "known factors would be found again"],
		['Factor=10007,20,30,"240171"', "is not a factor"],
		// The rest of a line that was copied incompletely.
		[`Test=${AID.slice(1)},86243,64,1`, "the assignment ID has 31 hex digits, not 32"],
		[`${AID},86243,64,1`, "not an assignment"],
		["86243", "not an assignment"],
		["PRP=3,2,86243,1", "Mersenne"],
		['PRP=1,2,86243,-1,"5,7"', '"5" is not a factor of M86243'],
		['PRP=1,2,29,-1,70,0,3,5,"233,1105"', '"1105" is not a factor'],
		['PRP=1,2,29,-1,"1"', "not a factor"],
		['PRP=1,2,29,-1,"0"', "not a factor"],
		['PRP=1,2,29,-1,""', "not a factor"],
		['PRP=1,2,29,-1,"233,233"', "repeats"],
		['PRP=1,2,29,-1,"233,1103,2089"', "no other factors"],
		['PRP=1,2,29,-1,"233', "quote"],
		['PRPDC=1,2,29,-1,70,0,3,1,"233"', "residue type 5"],
		["PRPDC=1,2,86243,-1,70,0,3,4", "residue type"],
		["PRP=1,2,86243,-1,70,0,2,1", "base"],
		["Factor=60000359,71,71", "is empty"],
		["Factor=60000359,80,81", "too large"],
		["Factor=1009,10,80", "too large"],
		["Factor=60000359", "bits"],
		["Pfactor=1,2,86243,-1,76", "the field for its tests saved is missing"],
		["PFactor=86243", "write Pfactor=1,2,86243,-1,BITS,1"],
		['Pfactor=1,2,86243,-1,76,2,"7"', "known factors"],
		["Pminus1=1,2,86243,-1", "B1"],
		// Prime95 treats this as a comment, which the user may not know.
		[" Test=86243", "indented"],
		["\tTest=86243,64,1", "indented"],
		["\u00A0PRP=86243", "indented"],
		["\uFEFF Test=86243", "indented"],
		// A spreadsheet saves lines in this form.
		['"Test=86243,64,1"', "in quotes"],
		["Pminus1=1,2,86243,-1,1000000001,0", "B1 is too large: 1000000001 (the maximum is 100000000)"],
		[
			"Pminus1=1,2,86243,-1,10000,3000000000000000",
			"B2 is too large: 3000000000000000 (the maximum is 1000000000000000)",
		],
		["Pminus1=1,2,86243,-1,10000,many", "B2 is not a number"],
		["Pminus1=1,2,86243,-1,7,1000", "at least 11"],
		['Pminus1=1,2,86243,-1,1000,0,70,"7"', "known factors"],
	])("%s is refused with a reason", (line, reason) => expect(refusal(line).reason).toContain(reason));

	it("with an unsupported kind of work is distinguished from one with an error", () => {
		const unsupported = [
			"ECM2=N/A,1,2,86243,-1,50000,5000000,3",
			"Pplus1=1,2,86243,-1,50000,5000000,1",
			"Tset=86243",
			"my own list",
			"2026, my lines",
			'PRP=1,2,29,-1,70,0,3,1,"233"',
			'Pminus1=1,2,86243,-1,1000,0,70,"7"',
			"PRP=3,2,86243,1",
			"PRP=1,2,86243,-1,70,0,2,1",
		];
		const invalid = [
			"Test=86244",
			"Test=999999999989",
			"Test=86243,x,0",
			`Test=${AID.slice(1)},86243`,
			"Pminus1=1,2,86243,-1,7,1000",
		];
		expect(unsupported.filter((line) => refusal(line).isUnsupported !== true)).toEqual([]);
		expect(invalid.filter((line) => refusal(line).isUnsupported !== false)).toEqual([]);
	});

	it("can be written again with its progress, and is still the same work", () => {
		for (const line of [
			`Test=${AID},86243,64,0`,
			"DoubleCheck=N/A,86243,64,0",
			"PRP=N/A,1,2,86243,-1,64,2",
			"PRPDC=1,2,86243,-1,64,1.5",
			"PRP=N/A,FFT2=2560K,1,2,86243,-1,64,2",
			"B1=20000,B2=600000;PRP=N/A,1,2,86243,-1,64,1",
		]) {
			const before = read(line) as TestAssignment;
			expect(formatLine(before)).toBe(line);

			const after = formatLine({ ...before, tfBits: 66, testsSaved: 0 });
			expect(read(after)).toMatchObject({ tfBits: 66, testsSaved: 0, aid: before.aid });
			expect(after).not.toContain("B1=");
			expect(keyOf(read(after))).toBe(keyOf(before));
		}
	});

	const OTHER = AID.replace("0", "F");
	it.each([
		// AutoPrimeNet changes a line in this way while it is worked on.
		["Test=86243", [`Test=${AID},86243`], 0],
		["Test=0,86243,64,1", ["Test=N/A,86243,64,1"], 0],
		["Test=n/a,86243,64,1", ["Test=86249", `Test=${AID},86243,64,1`], 1],
		["PRP=1,2,86243,-1,76,1", [`DoubleCheck=${AID},86243,76,0`], 0],
		["Pfactor=1,2,86243,-1,76,1", [`Pfactor=${AID},1,2,86243,-1,76,1.3`], 0],
		["Factor=86243,20,21", [`Factor=${AID},86243,21,22`, `Factor=${AID},86243,20,21`], 1],
		["Pminus1=1,2,86243,-1,1e4,0", [`Pminus1=${AID},1,2,86243,-1,20000,0`, `Pminus1=${AID},1,2,86243,-1,10000,0`], 1],
		// The same line still exists, or an equal one.
		[`Test=${AID},86243`, ["Test=86243", `Test=${OTHER},86243`, `Test=${AID},86243`], 2],
		["DoubleCheck=86243", [`Test=${AID},86243`, `DoubleCheck=${OTHER},86243`], 1],
		// These lines are different work.
		[
			`Test=${AID},86243`,
			[`Test=${AID},86249`, `Factor=${AID},86243,20,21`, `Pfactor=${AID},1,2,86243,-1,20,1`],
			undefined,
		],
		["Factor=86243,20,21", ["Factor=86243,21,22"], undefined],
		["Cert=1,2,86243,-1,5", ["Cert=1,2,86243,-1,6"], undefined],
	])("%s is found again in %j", (line, lines, index) =>
		expect(matchingIndexes(keyOf(read(line)), lines.map(read))[0]).toBe(index),
	);
});

it("runs trial factoring beside known factors", () => {
	const plain = parseLine("Factor=N/A,29,12,16");
	expect(plain).toMatchObject({ type: "TF", from: 12, to: 16 });
	expect(parseLine('Factor=N/A,29,12,16,"233,1103"')).toEqual(plain);
});
