// What the judge's test scenarios (trial.ts) need from their environment: a clock, connections, and a way to start the
// node under test. this-machine.ts implements this with real time, TCP and processes; test/teaching/judge/simulated.ts
// implements it in virtual time.

export interface TrialDependencies {
	/** Milliseconds since an arbitrary moment. */
	readonly now: () => number;
	/** Waits for `ms` milliseconds. Rejects if the trial is aborted. */
	readonly sleep: (ms: number) => Promise<void>;
	/** The shortest pause between two evaluations of a condition that a trial is waiting for. */
	readonly pollIntervalMs: number;
	/** Connects to a local port. Rejects if nothing accepts the connection. */
	readonly connect: (port: number) => Promise<Connection>;
	/** Listens on a local port. Resolves once the port accepts connections, with a function that stops listening. */
	readonly listen: (port: number, onConnection: (connection: Connection) => void) => Promise<() => void>;
	readonly start: (port: number, peers: readonly number[]) => NodeUnderTest;
	readonly canConnect: (port: number) => Promise<boolean>;
	/**
	 * Returns a hint for the user whose node cannot be reached. `when` goes into the sentence, for example "yet" or
	 * "after 20 s".
	 */
	readonly explainUnreachable: (port: number, when: string) => Promise<string>;
}

/** One TCP connection, or its equivalent in virtual time. */
export interface Connection {
	/** Starts reading. Call it once, as soon as the connection opens. `onEnd` may be called more than once. */
	readonly read: (onBytes: (bytes: Uint8Array) => void, onEnd: () => void) => void;
	readonly write: (bytes: string | Uint8Array) => void;
	readonly close: () => void;
}

/** One run of the user's program. */
export interface NodeUnderTest {
	/** How the program exited, for example "ended with exit code 1"; null while it is running. */
	readonly ending: string | null;
	/** Whether the program had already exited when stop() was called; null before that call. */
	readonly isCrashed: boolean | null;
	/** The tail of the program's output. */
	readonly stdout: string;
	readonly stderr: string;
	/**
	 * Sends the program this signal, and then kills its process group (on Windows: its process tree). May be called any
	 * number of times.
	 */
	readonly stop: (signal: "SIGTERM" | "SIGKILL") => Promise<void>;
}
