// Converts the old format of saves in the first stage of P-1 factoring. That stage computes 3^E for a huge E, with one
// squaring for each bit of E, and multiplies by 3 at every 1 bit. The old format is that of sliding windows, which
// collect up to 16 bits and multiply once, at the end of the window. So a save from the middle of a window lacks the
// multiplication for that window's bits so far.
import { withChecksum } from "../checksums.ts";
import type { Save } from "../saves/save.ts";
import type { Squarer } from "../squaring/squarer.ts";

/** Returns the sliding-window size, in bits, of the old format. The constants must stay as they are. */
function windowFor(exponent: number): number {
	if (exponent < 29) return 1;
	return Math.max(4, Math.min(16, Math.floor(Math.log2(exponent / 100))));
}

/**
 * Returns the save in the current format. `exponentBits` is E in binary. For example, take E = 1101101 and windows of 3
 * bits, which start with 3^110 (binary). After one squaring the old format has 3^1100, because the window 11 has not
 * ended. The current one has 3^1101 at that point, so the saved value is multiplied by 3^1.
 */
export function convertOldSave(save: Save, exponentBits: string, squarer: Squarer): Save {
	const { exponent, current } = save.state;
	const window = windowFor(exponent);
	const firstBits = Math.min(window, exponentBits.length);
	// Saves in the current format need no conversion. An old save has a smaller total of squarings, because its start
	// value already covered the exponent's first `firstBits` bits.
	if (save.iterations !== exponentBits.length - firstBits) return save;

	const bitsDone = current.iteration + firstBits;
	squarer.load(current.residue);
	squarer.multiply(squarer.digitsOf(3n ** BigInt(unfinishedWindow(exponentBits, window, bitsDone))));

	const point = withChecksum({ iteration: bitsDone - 1, shift: 0, residue: squarer.readBytes() });
	return { ...save, iterations: exponentBits.length - 1, state: { ...save.state, current: point, verified: point } };
}

/**
 * Returns the value of the bits between the start of the unfinished window and bitsDone, or 0 if no window is
 * unfinished there.
 */
function unfinishedWindow(exponentBits: string, window: number, bitsDone: number): number {
	let start = exponentBits.indexOf("1", window);
	while (start >= 0 && start < bitsDone) {
		const end = exponentBits.lastIndexOf("1", start + window - 1) + 1;
		if (end > bitsDone) return Number.parseInt(exponentBits.slice(start, bitsDone), 2);
		start = exponentBits.indexOf("1", end);
	}
	return 0;
}
