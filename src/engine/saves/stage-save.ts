// The checkpoint file ("save") for a stage of work that is not one sequence of squarings, such as building a proof or
// computing a greatest common divisor. It has a line with the format's name, a line of JSON with the stage's position,
// some values of ceil(p / 8) bytes, and a SHA-256 of everything before it. A file that is damaged is ignored, and the
// stage starts again.
import { createHash } from "node:crypto";
import { attempt } from "../../common/attempt.ts";
import { writeAtomically } from "../../platform/atomic-file.ts";
import { explainIfRefused, isSystemError } from "../../platform/file-error.ts";
import { open } from "../../platform/retrying-files.ts";
import { discard } from "../discards.ts";
import type { OnWarning } from "../engine.ts";
import { now } from "../host/machine.ts";
import { HEADER_BYTES } from "./save-file.ts";
import { type SaveLimits, SaveTimer } from "./save-timer.ts";

const MAGIC = "gimps-node stage 1\n";
const DIGEST_BYTES = 32;

export interface StageState<Value> {
	/** Counters that say how far the stage has progressed. Each stage defines their meaning. */
	readonly position: readonly number[];
	readonly values: readonly Value[];
}

/** Converts a stage's values to and from bytes, one at a time because each may take 35 MB. */
export interface ValueFormat<Value> {
	readonly exponent: number;
	bytesOf(value: Value): Uint8Array;
	digitsOf(bytes: Uint8Array): Value;
}

/** The format for values held as bytes, which take about half the memory of a squarer's digits. */
export function plainBytes(exponent: number): ValueFormat<Uint8Array> {
	return { exponent, bytesOf: (bytes) => bytes, digitsOf: (bytes) => bytes };
}

export interface StageContext extends SaveLimits {
	readonly signal: AbortSignal;
	readonly onWarning: OnWarning;
}

export class StageSave<Value> {
	readonly #path: string | undefined;
	readonly #format: ValueFormat<Value>;
	readonly #context: StageContext;
	readonly #timer: SaveTimer;

	/** Without a path, nothing is saved. */
	constructor(path: string | undefined, format: ValueFormat<Value>, context: StageContext) {
		this.#path = path;
		this.#format = format;
		this.#context = context;
		this.#timer = new SaveTimer(format.exponent, context);
	}

	/** Reads the saved state. Returns undefined if the save is missing, damaged or unreadable. */
	async read(): Promise<StageState<Value> | undefined> {
		try {
			return this.#path === undefined ? undefined : await this.#readFrom(this.#path);
		} catch (error) {
			if (!isSystemError(error)) throw error;
			return undefined;
		}
	}

	/**
	 * Calls `step` until it returns false, and saves between two calls when that is due. If a step rejects because the
	 * work is aborted, it must leave the state unchanged, which is then saved.
	 */
	async runSteps(state: () => StageState<Value>, step: () => Promise<boolean>): Promise<void> {
		try {
			while (await step()) {
				this.#context.signal.throwIfAborted();
				if (this.#timer.isDue) await this.write(state());
			}
		} catch (error) {
			if (this.#context.signal.aborted) await this.write(state());
			throw error;
		}
	}

	/** Saves the state. A failure, such as a full disk, is only logged. */
	async write(state: StageState<Value>): Promise<void> {
		if (this.#path === undefined) return;
		const startedAt = now();
		const refusal = await explainIfRefused(writeAtomically(this.#path, this.#encode(state)));
		if (refusal !== undefined) {
			this.#context.onWarning(`M${this.#format.exponent}: cannot save: ${refusal}`, "save-failed");
		}
		this.#timer.recordSave(startedAt);
	}

	async remove(): Promise<void> {
		if (this.#path !== undefined) await explainIfRefused(discard(this.#path));
	}

	*#encode({ position, values }: StageState<Value>): Generator<Uint8Array> {
		const header = Buffer.from(`${MAGIC}${JSON.stringify(position)}\n`);
		const hash = createHash("sha256").update(header);
		yield header;

		for (const value of values) {
			const bytes = this.#format.bytesOf(value);
			hash.update(bytes);
			yield bytes;
		}
		yield hash.digest();
	}

	async #readFrom(path: string): Promise<StageState<Value> | undefined> {
		await using file = await open(path, "r");
		const read = async (start: number, length: number): Promise<Buffer> =>
			(await file.read(Buffer.alloc(length), 0, length, start)).buffer;
		const { size } = await file.stat();
		const beginning = await read(0, HEADER_BYTES);
		const header = beginning.subarray(0, beginning.indexOf("\n", MAGIC.length) + 1);
		const hash = createHash("sha256").update(header);

		const valueBytes = Math.ceil(this.#format.exponent / 8);
		const values: Value[] = [];
		let offset = header.length;
		for (; offset + valueBytes + DIGEST_BYTES <= size; offset += valueBytes) {
			const bytes = await read(offset, valueBytes);
			hash.update(bytes);
			values.push(this.#format.digitsOf(bytes));
		}

		const text = header.toString();
		const position = attempt((): unknown => JSON.parse(text.slice(MAGIC.length)), undefined);
		const isSound = text.startsWith(MAGIC) && hash.digest().equals(await read(offset, DIGEST_BYTES));
		if (isSound && Array.isArray(position)) return { position, values };

		this.#context.onWarning(`${path} is damaged and will be ignored`);
		return undefined;
	}
}
