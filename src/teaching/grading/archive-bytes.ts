// Gives random access to the bytes of a zip archive, which may be too large to hold in memory. That is easy for a file
// on disk, and for a nested archive that is stored uncompressed. A compressed nested archive can only be unpacked from
// its start, so it is unpacked twice: once to get the directory at its end, and once to pick out the files that the
// directory lists as code.

export interface Bytes {
	readonly size: number;
	/** Reads a range of bytes. The result is shorter if the range extends past the end. */
	readonly read: (offset: number, length: number) => Promise<Uint8Array>;
}

export interface Range {
	readonly start: number;
	readonly end: number;
}

/** A byte range of an unpacked file that was kept in memory. */
export interface Piece {
	readonly start: number;
	readonly data: Uint8Array<ArrayBuffer>;
}

/** Unpacks a file from its start, and passes each chunk on. */
export type Unpack = (write: (chunk: Uint8Array) => void) => Promise<void>;

/** Thrown when a read asks for bytes that keepRanges() did not keep. */
export class NotKeptError extends Error {}

export function sliceOf(whole: Bytes, start: number, size: number): Bytes {
	return { size, read: (offset, length) => whole.read(start + offset, Math.max(0, Math.min(length, size - offset))) };
}

/** Unpacks a file, and keeps only these ranges of it. Ranges that touch become one piece. */
export async function keepRanges(unpack: Unpack, ranges: readonly Range[]): Promise<Piece[]> {
	const pieces = merge(ranges).map(({ start, end }) => ({ start, data: new Uint8Array(end - start) }));
	let position = 0;
	let firstOpen = 0;
	await unpack((chunk) => {
		const chunkEnd = position + chunk.length;
		for (let index = firstOpen; index < pieces.length && pieces[index]!.start < chunkEnd; index++) {
			const { start, data } = pieces[index]!;
			const from = Math.max(start, position);
			data.set(chunk.subarray(from - position, start + data.length - position), from - start);
			if (start + data.length <= chunkEnd) firstOpen = index + 1;
		}
		position = chunkEnd;
	});
	return pieces;
}

/** Returns a sparse file of `size` bytes, in which only `pieces` can be read. They must be in ascending order. */
export function bytesOfPieces(pieces: readonly Piece[], size: number): Bytes {
	const read = async (offset: number, length: number): Promise<Uint8Array> => {
		const end = Math.min(offset + length, size);
		const piece = pieces.findLast(({ start }) => start <= offset);
		if (piece === undefined || end > piece.start + piece.data.length) throw new NotKeptError();
		return piece.data.slice(offset - piece.start, end - piece.start);
	};
	return { size, read };
}

function merge(ranges: readonly Range[]): Range[] {
	const merged: { start: number; end: number }[] = [];
	for (const { start, end } of ranges.toSorted((a, b) => a.start - b.start)) {
		const last = merged.at(-1);
		if (last !== undefined && start <= last.end) last.end = Math.max(last.end, end);
		else if (end > start) merged.push({ start, end });
	}
	return merged;
}
