// Certificate work for GIMPS, the Great Internet Mersenne Prime Search. To verify someone's proof
// of a primality test, its server reduces the proof to a short run of squarings modulo 2^p - 1 and
// hands that out with a randomized start value. This module does the squarings and returns the hash
// of the result. It reuses the probable-prime test's sequence, so it has the same error check and
// can be stopped and resumed.
import { hash } from "node:crypto";
import { type Certificate, type CertificateRequest, EngineError, type TestProgress } from "../engine.ts";
import { pauseUnlessAborted } from "../host/thread-task.ts";
import { isResidue, isZero } from "../integers/residue-bytes.ts";
import { MD5_DIGITS } from "../limits.ts";
import { explainFileError, isSystemError } from "../../platform/file-error.ts";
import { saveStoreFor } from "../saves/saves.ts";
import { ProbablePrime } from "../sequence/prp.ts";
import { runSequence, type WorkContext } from "../sequence/sequence-run.ts";
import { open } from "../../platform/retrying-files.ts";

/**
 * Rejects with the signal's reason when aborted and saved, and with EngineError for a bad start
 * value or an unreliable machine.
 */
export async function certify(
	{ exponent, squarings, file }: CertificateRequest,
	context: WorkContext,
): Promise<Certificate> {
	const start = await readStart(file, exponent);
	// The name contains a hash of the start value, because another start value is different work.
	const name = `M${exponent}-cert-${squarings}-${hash("sha256", start).slice(0, 16)}`;
	const store = saveStoreFor(context.dataDir, name, context.onWarning);
	const squarer = await context.squarers.fastest(exponent, {
		iterations: squarings,
		pause: pauseUnlessAborted(context.signal),
	});
	const saved = await store?.read({ exponent, kind: "PRP", iterations: squarings });
	const sequence = new ProbablePrime({ squarer, iterations: squarings, start, resume: saved?.state });
	const onProgress = (progress: TestProgress): void => context.onProgress({ ...progress, kind: "cert" });
	const { history } = await runSequence(sequence, { ...context, onProgress, store, history: saved?.history });
	const { transformLength } = sequence.squarer;
	sequence.squarer.close();
	const { residue, shift } = sequence.result();
	await store?.remove();
	// GIMPS's programs print the hash as a number, so its last byte comes first.
	const sha3 = Buffer.from(hash("sha3-256", residue, "buffer").toReversed())
		.toString("hex")
		.toUpperCase();
	return { exponent, squarings, sha3, shift, transformLength, ...history };
}

/**
 * Reads the start value, which may be preceded by the 32 hex digits of its MD5, as the server sends
 * it.
 */
async function readStart(path: string, exponent: number): Promise<Buffer> {
	const length = Math.ceil(exponent / 8);
	try {
		await using file = await open(path, "r");
		const { size } = await file.stat();
		if (size !== length && size !== MD5_DIGITS + length) {
			throw new EngineError(
				`${path}: it has ${size} bytes, and a start value for M${exponent} has ${length}, or ${MD5_DIGITS + length} with its MD5 in front`,
			);
		}
		const bytes = await file.readFile();
		const residue = bytes.subarray(size - length);
		const md5 = bytes.toString("latin1", 0, size - length).toLowerCase();
		if (md5 !== "" && md5 !== hash("md5", residue)) {
			throw new EngineError(`${path}: it does not match the MD5 in front of it: fetch it again`);
		}
		if (isZero(residue) || !isResidue(residue, exponent)) {
			throw new EngineError(`${path}: it does not contain a residue of M${exponent}`);
		}
		return residue;
	} catch (error) {
		throw isSystemError(error) ? new EngineError(explainFileError(error, path)) : error;
	}
}
