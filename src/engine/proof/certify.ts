// Certificate work for GIMPS, the Great Internet Mersenne Prime Search. To verify someone's proof of a primality test,
// its server reduces the proof to a short run of squarings modulo 2^p - 1 and hands that out with a randomized start
// value. This module does the squarings and returns the hash of the result.
import { hash } from "node:crypto";
import { assertIntact, computeTwice, resultWithChecksum, withChecksum } from "../checksums.ts";
import { type Certificate, type CertificateRequest, EngineError } from "../engine.ts";
import { isResidue, isZero } from "../integers/residue-bytes.ts";
import { MD5_DIGITS } from "../limits.ts";
import { explainArgumentError, isSystemError } from "../../platform/file-error.ts";
import { saveStoreFor } from "../saves/saves.ts";
import { restartAfterDamage } from "../sequence/restart.ts";
import type { WorkContext } from "../sequence/sequence-run.ts";
import type { Unshifted } from "../sequence/shifts.ts";
import { open } from "../../platform/retrying-files.ts";
import { squareChecked } from "./checked-squarings.ts";

/**
 * Runs a certification. If aborted, it saves and rejects with the signal's reason. Rejects with EngineError for a bad
 * start value or an unreliable machine.
 */
export async function certify(
	{ exponent, squarings, file }: CertificateRequest,
	context: WorkContext,
): Promise<Certificate> {
	const start = (): Promise<Unshifted> => readStart(file, exponent);
	// The save's name includes a hash of the start value, so that a request with another start value never resumes from
	// it.
	const name = `M${exponent}-cert-${squarings}-${hash("sha256", (await start()).residue).slice(0, 16)}`;
	const store = saveStoreFor(context.dataDir, name, context.onWarning);
	return restartAfterDamage(exponent, context, async () => {
		const { last, history, transformLength } = await squareChecked(
			{ exponent, start, squarings, store, kind: "cert" },
			context,
		);
		const details = { exponent, squarings, shift: last.shift, transformLength, ...history };
		const certificate = computeTwice(() => resultWithChecksum({ ...details, sha3: sha3Of(last.residue) }));
		assertIntact(last, "the final residue");
		return certificate;
	});
}

/** Returns the residue's SHA3-256 in hex with the bytes reversed, which is how GIMPS's programs print it. */
function sha3Of(residue: Uint8Array): string {
	return Buffer.from(hash("sha3-256", residue, "buffer").toReversed())
		.toString("hex")
		.toUpperCase();
}

/** Reads the start value, which may be preceded by the 32 hex digits of its MD5, as the server sends it. */
async function readStart(path: string, exponent: number): Promise<Unshifted> {
	const length = Math.ceil(exponent / 8);
	try {
		await using file = await open(path, "r");
		const { size } = await file.stat();
		if (size !== length && size !== MD5_DIGITS + length) {
			throw new EngineError(
				`${path}: it has ${size} bytes, but a start value for M${exponent} has ${length}, or ${MD5_DIGITS + length} with its MD5 prefix`,
			);
		}

		const bytes = await file.readFile();
		const residue = bytes.subarray(size - length);
		const start = withChecksum({ iteration: 0, shift: 0, residue });
		const md5 = bytes.toString("latin1", 0, size - length).toLowerCase();
		if (md5 !== "" && md5 !== hash("md5", residue)) {
			throw new EngineError(`${path}: it does not match the MD5 prefix: download it again`);
		}

		if (isZero(residue) || !isResidue(residue, exponent)) {
			throw new EngineError(`${path}: it does not contain a residue of M${exponent}`);
		}

		return start;
	} catch (error) {
		throw isSystemError(error) ? new EngineError(explainArgumentError(error, path)) : error;
	}
}
