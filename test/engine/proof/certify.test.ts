import { createHash } from "node:crypto";
import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { certify } from "../../../src/engine/proof/certify.ts";
import { powerResidue, randomBelow, seeded } from "../reference.ts";
import { certificateHash, littleEndian } from "./reference-proof.ts";
import { squarers } from "./verify-in-process.ts";
import { SEED } from "../../helpers/seed.ts";

let dataDir = "";
beforeEach(async () => {
	dataDir = await mkdtemp(join(tmpdir(), "certify-"));
});
afterEach(() => rm(dataDir, { recursive: true }));

const quiet = {
	squarers,
	saveIntervalMs: 1e6,
	signal: new AbortController().signal,
	onProgress: () => {},
	onSquarings: () => {},
	onWarning: () => {},
};

it("gives the hash of the end value, also after an abort", async () => {
	const [exponent, squarings] = [4_423, 7_000];
	const seed = SEED;
	const start = randomBelow(exponent, seeded(seed)) + 1n;
	const file = join(dataDir, "start");
	await writeFile(file, littleEndian(start, 553));

	const abort = new AbortController();
	const request = { exponent, squarings, file };
	let done = 0;
	const onSquarings = (count: number): void => {
		if ((done += count) > 1_000) abort.abort();
	};
	await expect(certify(request, { ...quiet, dataDir, signal: abort.signal, onSquarings })).rejects.toThrow("aborted");
	expect(await readdir(join(dataDir, "tests"))).toHaveLength(1);

	const certificate = await certify(request, { ...quiet, dataDir });
	const end = littleEndian(powerResidue(exponent, squarings, start), 553);
	expect(certificate.sha3, `seed ${seed}`).toBe(certificateHash(end));
	expect(await readdir(join(dataDir, "tests"))).toEqual([]);
});

it("gives the hash that another program prints, from a start value with its MD5 prefix", async () => {
	const file = join(dataDir, "start");
	const start = littleEndian(3n, 160);
	const md5 = createHash("md5").update(start).digest("hex");
	// Computed by Python's hashlib, printed as Prime95 and PRPLL do.
	const sha3 = "6E6E78A9A7BC55251866C3ABDC2D8350AEB3557F84D67DC491B46A3503FE508E";
	for (const digits of ["", md5, md5.toUpperCase()]) {
		await writeFile(file, Buffer.concat([Buffer.from(digits), start]));
		expect((await certify({ exponent: 1_279, squarings: 1_000, file }, { ...quiet, dataDir })).sha3).toBe(sha3);
	}
});

it("rejects an invalid start value with a one-line message", async () => {
	const work = { ...quiet, dataDir };
	const request = { exponent: 127, squarings: 10 };
	for (const [name, content, reason] of [
		["short", Buffer.alloc(15, 1), "it has 15 bytes, but a start value for M127 has 16, or 48 with its MD5 prefix"],
		[
			"changed",
			Buffer.concat([Buffer.from("0123456789abcdef0123456789abcdef"), Buffer.alloc(16, 1)]),
			"does not match the MD5",
		],
		["zero", Buffer.alloc(16), "not contain a residue"],
		["large", Buffer.alloc(16, 0xff), "not contain a residue"],
	] as const) {
		const file = join(dataDir, name);
		await writeFile(file, content);
		await expect(certify({ ...request, file }, work)).rejects.toThrow(reason);
	}
	await expect(certify({ ...request, file: join(dataDir, "none") }, work)).rejects.toThrow("there is no");
});
