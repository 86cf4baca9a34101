// Makes sure that process.stdout and process.stderr never stop the process. Node writes to a terminal synchronously, so
// Ctrl-S or a stalled ssh connection would freeze the event loop, and with it the handlers of signals. Here, whatever a
// terminal or a pipe does not take at once waits in memory.
//
// - Messages are expendable: they are dropped if their reader is gone or far behind, or the disk is
//   full. That applies to stderr, and to stdout after ignoreOutputErrors().
// - Otherwise stdout carries the result of the command. Nothing of it is dropped, and an error ends
//   the process.
//
// On Windows, Node has no way to write without blocking, so a reader that stalls still holds us up.
import { fstatSync, writeSync } from "node:fs";
import { backoffDelay } from "../common/backoff.ts";
import { attempt } from "../common/attempt.ts";
import { isSystemError } from "./file-error.ts";
import { type LossEvents, lineWriter } from "./line-file.ts";

/** The limit on buffered messages: a few seconds of a busy node's debug log. */
const MAX_WAITING_BYTES = 8 * 2 ** 20;
/** At exit, the terminal or pipe has this long to accept the remaining output. */
const FINAL_FLUSH_MS = 500;
/** The bounds of the delay before a blocked write is retried. It doubles while the reader takes nothing. */
const RETRY_DELAY_MS = { min: 1, max: 200 };

type Stream = NodeJS.WriteStream & { readonly fd: number };
type Write = (bytes: Buffer, done: (error?: Error) => void) => void;

/** The write queues of stdout and stderr. Like the streams, they belong to the whole process. */
const queues = new Map<object, WriteQueue>();

/**
 * Keeps stdout and stderr from blocking the process, and handles their errors. Call this once, before printing
 * anything.
 */
export function protectOutput(): void {
	const { stdout, stderr } = process;
	for (const stream of process.platform === "win32" ? [] : [stdout, stderr]) {
		if (isFile(stream)) continue;
		// Share one queue if stdout and stderr go to the same place. Two queues would mix up the order of the lines.
		const shared = isStderrInStdout() ? queues.get(stdout) : undefined;
		queues.set(stream, shared ?? new WriteQueue(stream));
	}

	makeExpendable(stderr);
	stdout.on("error", exitOnOutputError);

	const queue = queues.get(stdout);
	if (queue === undefined) return;

	replaceWrite(stdout, (bytes, done) => {
		queue.add(bytes);
		if (queue.isFull) queue.onceEmpty(() => done(queue.error));
		else done(queue.error);
	});
}

/**
 * Makes stdout errors non-fatal, for long-running commands whose results go to files. By default, lost output is
 * reported in one line.
 */
export function ignoreOutputErrors(events?: LossEvents): void {
	process.stdout.off("error", exitOnOutputError);
	makeExpendable(process.stdout, events);
}

/** Whether stderr goes to the same file, pipe or terminal as stdout. */
export function isStderrInStdout(): boolean {
	return identityOf(process.stderr) === identityOf(process.stdout);
}

/** Whether earlier output is still queued. A continuously redrawn display should then skip a frame. */
export function isBacklogged(stream: object): boolean {
	return queues.get(stream)?.isEmpty === false;
}

/** Lets the process exit even if output is still waiting for its reader. */
export function stopWaitingForReaders(): void {
	for (const queue of queues.values()) queue.unref();
}

/** Exits after an error on stdout: silently if the reader has gone, as in `gimps-node status | head`. */
function exitOnOutputError(error: NodeJS.ErrnoException): void {
	if (error.code === "EPIPE") process.exit();
	process.stderr.write(`gimps-node: cannot write its output: ${error.message}\n`);
	process.exit(1);
}

function makeExpendable(stream: Stream, given?: LossEvents): void {
	stream.on("error", () => {});
	const queue = queues.get(stream);
	if (queue === undefined && !isFile(stream)) return;

	const cause = queue === undefined ? "the disk was full" : "the output was not read";
	const events = given ?? {
		onRecovered: (lines) => {
			stream.write(`${cause}: ${lines} lines are missing here\n`);
		},
	};
	const write = queue === undefined ? lineWriter(stream.fd, events) : droppingWriter(queue, events);
	replaceWrite(stream, (bytes, done) => {
		write(bytes);
		done();
	});
}

function droppingWriter(queue: WriteQueue, { onLost, onRecovered }: LossEvents): (bytes: Buffer) => void {
	let lost = 0;
	const reportLoss = (): void => {
		const lines = lost;
		lost = 0;
		onRecovered(lines);
	};
	return (bytes) => {
		if (!queue.isFull && queue.error === undefined) return queue.add(bytes);
		if (lost++ === 0) queue.onceEmpty(reportLoss);
		onLost?.();
	};
}

function replaceWrite(stream: Stream, write: Write): void {
	const writeChunk = (chunk: Buffer | string, encoding: BufferEncoding, done: Parameters<Write>[1]): void =>
		write(typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk, done);
	Object.assign(stream, { _write: writeChunk, _writev: null });
}

/** Node's internal handle for the stream. A terminal, pipe or socket has one; a file does not. */
function handleOf(stream: Stream): { setBlocking(isBlocking: boolean): void } | undefined {
	return Reflect.get(stream, "_handle");
}

function isFile(stream: Stream): boolean {
	return handleOf(stream) === undefined;
}

function identityOf({ fd }: Stream): string {
	const stats = attempt(() => fstatSync(fd), undefined);
	return stats?.ino ? `${stats.dev} ${stats.ino}` : `unknown ${fd}`;
}

/** The bytes that a terminal or a pipe has not taken yet. */
class WriteQueue {
	/** The write error, set permanently once the other end is gone. */
	error: Error | undefined;
	readonly #stream: Stream;
	readonly #chunks: Buffer[] = [];
	readonly #onEmpty: (() => void)[] = [];
	#bytes = 0;
	#timer: NodeJS.Timeout | undefined;
	#keepsProcessAlive = true;

	constructor(stream: Stream) {
		this.#stream = stream;
		process.on("exit", () => this.#flushAtExit());
	}

	get isEmpty(): boolean {
		return this.#bytes === 0;
	}

	get isFull(): boolean {
		return this.#bytes > MAX_WAITING_BYTES;
	}

	add(bytes: Buffer): void {
		this.#chunks.push(bytes);
		this.#bytes += bytes.length;
		if (this.#timer === undefined) this.#flush(0);
	}

	onceEmpty(callback: () => void): void {
		this.#onEmpty.push(callback);
	}

	unref(): void {
		this.#keepsProcessAlive = false;
		this.#timer?.unref();
	}

	#flush(earlierStalls: number): void {
		const bytesBefore = this.#bytes;
		this.#timer = undefined;
		this.#writeWhatFits();
		if (this.isEmpty) return this.#onEmpty.splice(0).forEach((callback) => callback());

		const stalls = this.#bytes < bytesBefore ? 0 : earlierStalls + 1;
		this.#timer = setTimeout(() => this.#flush(stalls), backoffDelay(stalls, RETRY_DELAY_MS));
		if (!this.#keepsProcessAlive) this.#timer.unref();
	}

	#flushAtExit(): void {
		const deadline = performance.now() + FINAL_FLUSH_MS;
		while (!this.isEmpty && performance.now() < deadline) {
			// Sleep synchronously: nothing ever notifies this buffer, so the wait always times out.
			Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_DELAY_MS.min);
			this.#writeWhatFits();
		}
		// Forget the retry timer, so that anything printed by later "exit" listeners is written immediately.
		this.#timer = undefined;
	}

	/**
	 * Writes as much as possible without blocking. The blocking mode is set each time, because other processes share it:
	 * they may have changed it, and those on a terminal expect it to block.
	 */
	#writeWhatFits(): void {
		const handle = handleOf(this.#stream);
		let finished = 0;
		handle?.setBlocking(false);

		try {
			while (finished < this.#chunks.length) {
				const chunk = this.#chunks[finished]!;
				const written = writeSync(this.#stream.fd, chunk);
				this.#bytes -= written;
				if (written === chunk.length) finished++;
				else this.#chunks[finished] = chunk.subarray(written);
			}
		} catch (error) {
			if (!isSystemError(error)) throw error;
			if (error.code === "EAGAIN" || error.code === "ENOBUFS") return;
			this.error = error;
			this.#bytes = 0;
			finished = this.#chunks.length;
		} finally {
			this.#chunks.splice(0, finished);
			if (this.#stream.isTTY) handle?.setBlocking(true);
		}
	}
}
