// The fields that every JSON log line has, for the few lines that are written or read without pino.
import { hostname } from "node:os";

/** pino's levels, with their numbers. */
export const LEVELS = { trace: 10, debug: 20, info: 30, warn: 40, error: 50, fatal: 60 } as const;
export type Level = keyof typeof LEVELS;

/** Returns a log line with its line break. `format` is the value of --log-format. */
export function formatRecord(format: string | null, level: Level, fields: object, msg: string): string {
	const common =
		format === "json"
			? { level, time: new Date() }
			: { level: LEVELS[level], time: Date.now(), pid: process.pid, hostname: hostname() };
	return `${JSON.stringify({ ...common, ...fields, msg })}\n`;
}

/** The name of a line's level, in either JSON format. */
export function levelName(level: unknown): string {
	return Object.entries(LEVELS).find(([, number]) => number === level)?.[0] ?? String(level);
}
