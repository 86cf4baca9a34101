// Decides whether a cofactor, 2^p - 1 divided by its known factors, is a probable prime. That follows from the final
// residue of the PRP test of 2^p - 1 itself (GIMPS's residue type 5), so both tests have the same squarings, checks and
// saves.
import {
	assertIntact,
	checksumOfResult,
	DamagedStateError,
	resultWithChecksum,
	type WithChecksum,
} from "../checksums.ts";
import { type ResidueResult, UnreliableError } from "../engine.ts";
import { pauseUnlessAborted } from "../host/thread-task.ts";
import { numberName, problemWithFactors } from "../limits.ts";
import { fermatVerdict } from "../proof/fermat-verdict.ts";
import { POWER_SLOTS } from "../proof/powers.ts";
import { ProvedNumber } from "../proof/proved-number.ts";
import type { WorkContext } from "../sequence/sequence-run.ts";
import type { Unshifted } from "../sequence/shifts.ts";
import { ROUND_OFF_LIMIT } from "../squaring/squarer.ts";

interface FinishedTest {
	readonly result: WithChecksum<ResidueResult>;
	readonly last: Unshifted;
}

/**
 * Returns the test's result with `isCofactorPrime` added. Rejects with DamagedStateError if it detects an error in that
 * computation.
 */
export async function withCofactorVerdict(
	{ result, last }: FinishedTest,
	knownFactors: readonly string[],
	{ squarers, signal }: Pick<WorkContext, "squarers" | "signal">,
): Promise<WithChecksum<ResidueResult>> {
	const { exponent, transformLength } = result;
	if (problemWithFactors(exponent, knownFactors) !== undefined) {
		throw new UnreliableError(`M${exponent}: its known factors have changed in memory`);
	}

	// The Gerbicz check covers only the test's squarings, so compute the cofactor's verdict twice, with a longer FFT.
	const squarer = squarers.different(exponent, transformLength, POWER_SLOTS);
	const decide = async (): Promise<WithChecksum<ResidueResult>> => {
		const number = new ProvedNumber(numberName(exponent, knownFactors));
		const options = { squarer, pause: pauseUnlessAborted(signal), isOwn: true };
		const { prime } = await fermatVerdict({ number, base: 3 }, last.residue, options);
		return resultWithChecksum({ ...result, knownFactors, isCofactorPrime: prime });
	};

	try {
		const first = await decide();
		const second = await decide();
		assertIntact(last, "the final residue");

		squarer.assertIntact();
		const isReliable =
			first.checksum === second.checksum &&
			checksumOfResult(result) === result.checksum &&
			squarer.takeRoundOff() <= ROUND_OFF_LIMIT;
		if (!isReliable) throw new DamagedStateError("the verdict on the cofactor has changed in memory");

		return second;
	} finally {
		squarer.close();
	}
}
