// Runs one sequence in the test's own process, optionally with injected errors; saves are collected
// instead of written.
import { bytesToBigInt } from "../../../src/engine/integers/residue-bytes.ts";
import type { History, TestProgress } from "../../../src/engine/engine.ts";
import type { SequenceState } from "../../../src/engine/saves/save.ts";
import { LucasLehmer } from "../../../src/engine/sequence/lucas-lehmer.ts";
import { ProbablePrime } from "../../../src/engine/sequence/prp.ts";
import type { Sequence } from "../../../src/engine/sequence/sequence.ts";
import { runSequence } from "../../../src/engine/sequence/sequence-run.ts";
import type { Squarer } from "../../../src/engine/squaring/squarer.ts";
import type { RunError } from "../../../src/engine/squaring/squarers.ts";

export interface RunOptions {
	readonly exponent: number;
	readonly iterations: number;
	readonly shift: number;
	readonly squarer: Squarer;
	readonly kind: "LL" | "PRP";
	readonly resume?: SequenceState;
	readonly signal?: AbortSignal;
	/**
	 * With 0 it saves after every step, which has at most 50 squarings here. By default there are no
	 * regular saves.
	 */
	readonly saveIntervalMs?: number;
	readonly saveBytesPerDay?: number;
	readonly safer?: (failed: Squarer, error: RunError) => Squarer;
	readonly onSave?: (state: SequenceState) => void;
	readonly onProgress?: (progress: TestProgress) => void;
}

export interface RunOutcome {
	readonly residue: bigint;
	readonly shift: number;
	readonly history: History;
	readonly squarer: Squarer;
	readonly log: readonly string[];
}

export async function run(options: RunOptions): Promise<RunOutcome> {
	const { iterations, shift, squarer, resume } = options;
	const settings = { squarer, iterations, shift, resume };
	const sequence: Sequence = options.kind === "LL" ? new LucasLehmer(settings) : new ProbablePrime(settings);
	const log: string[] = [];
	const advance = sequence.advance.bind(sequence);
	sequence.advance = (count) => advance(Math.min(count, 50));

	const { history } = await runSequence(sequence, {
		signal: options.signal ?? new AbortController().signal,
		saveIntervalMs: options.saveIntervalMs ?? Number.POSITIVE_INFINITY,
		saveBytesPerDay: options.saveBytesPerDay ?? Number.POSITIVE_INFINITY,
		store: { write: ({ state }) => Promise.resolve(options.onSave?.(state)) },
		squarers: { safer: options.safer ?? ((failed) => failed) },
		onProgress: options.onProgress ?? (() => {}),
		onSquarings: () => {},
		onWarning: (line) => log.push(line),
	});
	const { residue, shift: last } = sequence.result();
	return { residue: bytesToBigInt(residue), shift: last, history, squarer: sequence.squarer, log };
}
