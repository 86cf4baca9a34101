// The format of a save, the checkpoint file from which a long sequence of squarings modulo 2^p - 1 can be resumed. It
// has a line with the format's name, a line of JSON, some residues (values of the sequence) as raw bytes, and a SHA-256
// of everything before it. A file that is truncated, changed or of another version is rejected as a whole. A "point" is
// a residue with its iteration number and shift (bit rotation). The header also stores the checksum that each point got
// when it was created, which reveals corruption in memory before the file was written. docs/design/engine.md has an
// example.
import { createHash } from "node:crypto";
import { attempt } from "../../common/attempt.ts";
import { isCount } from "../../common/json-values.ts";
import { fieldsOf } from "../../common/loose-json.ts";
import { isIntact, type Point } from "../checksums.ts";
import { isResidue } from "../integers/residue-bytes.ts";
import type { Save, SequenceState } from "./save.ts";
import { isPlausible, type OldPosition, upgradeSave } from "./upgrade.ts";

const MAGIC = "gimps-node save 1\n";
const DIGEST_BYTES = 32;
/** Enough bytes to hold the header, which has a few hundred. */
export const HEADER_BYTES = 4096;

/** Why a file is rejected. The message is for the user. */
export class InvalidSaveError extends Error {
	override readonly name = "InvalidSaveError";
}

type PointHeader = readonly [iteration: number, shift: number];
type PointName = "current" | "verified" | "final" | "checking";

/**
 * The JSON header of a save. The residues follow the header, in the order current, verified, final, Gerbicz's product,
 * checking.
 */
interface Header extends Omit<SequenceState, "current" | "verified" | "gerbicz">, Omit<Save, "state"> {
	readonly current: PointHeader;
	readonly verified: PointHeader;
	readonly final?: PointHeader | undefined;
	readonly checking?: PointHeader | undefined;
	/** The Gerbicz block length. Set if the save contains a Gerbicz product. */
	readonly block?: number | undefined;
	readonly checkDue?: boolean | undefined;
	readonly checksums?: Readonly<Record<PointName, number | undefined>>;
}

export function* encodeSave({ iterations, state, history, proofPower, device }: Save): Generator<Uint8Array> {
	const { kind, exponent, current, verified, gerbicz, ...position } = state;
	const { final, checking, block, checkDue, product } = gerbicz ?? {};
	const headerOf = ({ iteration, shift }: Point): PointHeader => [iteration, shift];
	const header: Header = {
		kind,
		exponent,
		iterations,
		current: headerOf(current),
		verified: headerOf(verified),
		final: final && headerOf(final),
		checking: checking && headerOf(checking),
		block,
		checkDue,
		...position,
		history,
		proofPower,
		device,
		checksums: {
			current: current.checksum,
			verified: verified.checksum,
			final: final?.checksum,
			checking: checking?.checksum,
		},
	};
	const text = Buffer.from(`${MAGIC}${JSON.stringify(header)}\n`);

	const hash = createHash("sha256");
	for (const part of [text, current.residue, verified.residue, final?.residue, product, checking?.residue]) {
		if (part === undefined) continue;
		hash.update(part);
		yield part;
	}
	yield hash.digest();
}

/** Parses a save file. Throws InvalidSaveError if it is damaged. */
export function decodeSave(file: Uint8Array): Save {
	const { header, start } = decodeHeader(file);
	const body = file.subarray(0, file.length - DIGEST_BYTES);
	const digest = createHash("sha256").update(body).digest();
	if (!digest.equals(file.subarray(body.length))) throw new InvalidSaveError("its checksum is wrong");

	const { kind, exponent, iterations, history, proofPower, device, block, checkDue = false } = header;
	const bytes = Math.ceil(exponent / 8);
	let offset = start;
	const nextResidue = (): Uint8Array => {
		// Copy the bytes, so that one residue does not keep the whole file in memory.
		const residue = Uint8Array.from(body.subarray(offset, offset + bytes));
		offset += bytes;
		if (offset > body.length || !isResidue(residue, exponent)) {
			throw new InvalidSaveError("it contains a value that is not a residue of its exponent");
		}
		return residue;
	};

	const nextPoint = (name: PointName): Point => {
		const [iteration, shift] = header[name]!;
		const point = { iteration, shift, residue: nextResidue(), checksum: header.checksums?.[name] };
		if (!isIntact(point)) throw new InvalidSaveError(`its residue "${name}" was damaged before it was written`);
		return point;
	};

	const current = nextPoint("current");
	const verified = nextPoint("verified");
	const final = header.final && nextPoint("final");
	const gerbicz =
		block === undefined
			? undefined
			: { block, product: nextResidue(), checkDue, final, checking: header.checking && nextPoint("checking") };
	if (offset !== body.length) throw new InvalidSaveError("it is longer than it should be");

	const { coveredUpTo, sweep, maxSlots, audit, needsMargin } = header;
	const state = { kind, exponent, current, verified, gerbicz, coveredUpTo, sweep, maxSlots, audit, needsMargin };
	const isFinalPlausible = final === undefined || (final.iteration === iterations && isPlausible(final, state));
	if (!isPlausible(verified, state) || !isFinalPlausible) {
		throw new InvalidSaveError("its iterations and shifts contradict each other");
	}

	return upgradeSave({ iterations, state, history, proofPower, device }, header);
}

/** Summarizes a save from its first HEADER_BYTES, without verifying the checksum. Throws InvalidSaveError. */
export function summaryOf(firstBytes: Uint8Array): {
	readonly exponent: number;
	readonly kind: SequenceState["kind"];
	readonly isFinished: boolean;
	readonly done: number;
	readonly iterations: number;
	readonly seconds: number;
} {
	const { exponent, kind, current, iterations, history } = decodeHeader(firstBytes).header;
	const [iteration] = current;
	const done = iteration > 0 && iterations > 0 ? Math.min(1, iteration / iterations) : 0;
	return { exponent, kind, isFinished: iteration >= iterations, done, iterations, seconds: history.seconds };
}

/**
 * Parses a save's header and validates its structure. The file's SHA-256 is not enough, because it cannot reveal
 * corruption that happened in memory before the file was written.
 */
function decodeHeader(file: Uint8Array): { readonly header: Header & OldPosition; readonly start: number } {
	const beginning = Buffer.from(file.subarray(0, HEADER_BYTES)).toString("latin1");
	if (!beginning.startsWith(MAGIC)) throw new InvalidSaveError("it is not a save file of this version");

	const end = beginning.indexOf("\n", MAGIC.length);
	if (end < 0) throw new InvalidSaveError("its header is truncated");

	const header = attempt((): unknown => JSON.parse(beginning.slice(MAGIC.length, end)), null);
	if (!isHeader(header)) throw new InvalidSaveError("its header is damaged");

	return { header, start: end + 1 };
}

function isHeader(value: unknown): value is Header {
	const { kind, exponent, iterations, history, current, verified, final, checking, block } = fieldsOf(value);
	const isPoint = (point: unknown): boolean =>
		Array.isArray(point) && typeof point[0] === "number" && isCount(point[1]);
	return (
		typeof kind === "string" &&
		isCount(exponent) &&
		exponent > 1 &&
		typeof iterations === "number" &&
		typeof fieldsOf(history)["seconds"] === "number" &&
		[current, verified].every(isPoint) &&
		[final, checking].every((point) => point === undefined || isPoint(point)) &&
		(block === undefined || (isCount(block) && block > 0))
	);
}
