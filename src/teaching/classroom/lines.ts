// Newline-delimited messages over a stream, for the connections of users' programs and those between teacher and
// students.
import type { Duplex } from "node:stream";
import { type Rate, TokenBucket } from "../../common/token-bucket.ts";
import { LineSplitter } from "../../net/line-splitter.ts";
import type { TeacherMessage, StudentMessage } from "./messages.ts";

/** The longest line accepted from a program, which is also the limit of the protocol between nodes. */
export const MAX_LINE_BYTES = 65_536;
/** How long reading pauses when a sender exceeds its rate. */
const THROTTLE_PAUSE_MS = 200;

interface RateLimit {
	readonly rate: Rate;
	/** Called once for each line. If it returns true, the line does not count towards the limit. */
	readonly isExempt?: () => boolean;
	readonly onExceeded: () => void;
}

export function sendMessage(socket: Duplex, message: TeacherMessage | StudentMessage): void {
	socket.write(`${JSON.stringify(message)}\n`);
}

/**
 * Reads a connection line by line. Lines with invalid UTF-8 are dropped, and a line that is too long closes the
 * connection. If the sender exceeds the rate limit, its lines are delayed: reading pauses, and TCP's backpressure slows
 * the sender down.
 */
export function readLines(
	socket: Duplex,
	maxLineBytes: number,
	onLine: (line: string) => void,
	limit?: RateLimit,
): void {
	const splitter = new LineSplitter(maxLineBytes, {
		line: onLine,
		fault: (code) => code === "line-too-long" && socket.destroy(),
	});
	const bucket = limit && new TokenBucket(Date.now(), limit.rate);
	const deliverLines = (): void => {
		// Deliver the buffered lines one at a time (splitter.take() calls onLine), and pause if the rate limit is exceeded.
		while (!socket.destroyed && splitter.take()) {
			if (bucket === undefined || limit?.isExempt?.() === true || bucket.take(Date.now())) continue;
			limit?.onExceeded();
			socket.pause();
			setTimeout(() => {
				socket.resume();
				deliverLines();
			}, THROTTLE_PAUSE_MS).unref();
			return;
		}
	};
	socket.on("data", (chunk: Buffer) => {
		splitter.feed(chunk);
		deliverLines();
	});
}
