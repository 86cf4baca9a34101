// The commands for multithreaded FFT arithmetic, and their encoding in shared memory. The thread that owns a Transform
// (transform.ts) writes a command (team.ts), and its helper threads read and execute it (team-thread.ts).

/** Squarings or products of the current residue, which the kernel itself divides among the threads. */
export interface Iterations {
	readonly kind: "iterate";
	/** One of OPERATION (../kernel/kernel.ts). */
	readonly operation: number;
	readonly count: number;
	/** The addresses of the other operands, for the operations that have them. */
	readonly multiplier: number;
	readonly subtrahend: number;
}

/** Work on stored residues, in numbered items that any thread can take (slot-tasks.ts). */
export type SlotTask =
	/**
	 * A polynomial multiplication, without carry propagation. Each work item computes one of its CONVOLVE_PARTS parts.
	 */
	| { readonly kind: "convolve"; readonly coefficients: number }
	/** Carry propagation after a polynomial multiplication. Each work item handles one coefficient. */
	| { readonly kind: "carry" }
	/** Independent multiplications of two residues, one per work item. */
	| { readonly kind: "multiply" }
	/** One phase (SUM_PHASE) of a sum of products. Each work item handles one part of the data. */
	| { readonly kind: "sum"; readonly phase: number };

export type Command = Iterations | SlotTask;

const KINDS: readonly Command["kind"][] = ["iterate", "convolve", "carry", "multiply", "sum"];
const ARGUMENTS = ["operation", "count", "multiplier", "subtrahend", "coefficients", "phase"] as const;
type AnyCommand = Pick<Command, "kind"> & Partial<Record<(typeof ARGUMENTS)[number], number>>;

/** Allocates shared memory for one command. It holds doubles, because addresses may exceed 32 bits. */
export function createCommandBuffer(): Float64Array {
	return new Float64Array(new SharedArrayBuffer((1 + ARGUMENTS.length) * Float64Array.BYTES_PER_ELEMENT));
}

export function writeCommand(buffer: Float64Array, command: AnyCommand): void {
	buffer.set([KINDS.indexOf(command.kind), ...ARGUMENTS.map((name) => command[name] ?? 0)]);
}

export function readCommand(buffer: Float64Array): Command {
	const [kind = 0, ...values] = buffer;
	return { kind: KINDS[kind], ...Object.fromEntries(ARGUMENTS.map((name, i) => [name, values[i]])) } as Command;
}
