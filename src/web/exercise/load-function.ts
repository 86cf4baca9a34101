// Turns the code that a visitor wrote, in JavaScript or Python, into callable functions. Runs in a
// worker. In both languages the code's clock and randomness are those of the node that calls it, so
// that a simulation is reproducible, and what it prints is collected for the page.
import type { UserRespond } from "../../protocol/custom-respond.ts";
import type { Respond, Routine, State } from "../../protocol/respond.ts";
import { functionsOf } from "../../protocol/user-functions.ts";
import { formatValue } from "../../protocol/valid-actions.ts";
import { Python } from "../../python/python-respond.ts";
import { importText } from "./import-text.ts";
import { InterpreterError, type PythonFiles } from "./python-files.ts";
import { startPyodide } from "./start-pyodide.ts";

export interface Source {
	readonly code: string;
	/** null if the code is in JavaScript. */
	readonly python: PythonFiles | null;
}

export interface LoadedFunction {
	readonly respond: UserRespond;
	/** The file name under which it appears in stack traces. */
	readonly file: string;
	/** Returns the lines that the code has printed since the last call of this function. */
	readonly takePrinted: () => string[];
	/** Runs the file again, so that all its variables are as new. Use the result from then on. */
	readonly restart: () => Promise<LoadedFunction>;
}

export { InterpreterError };

export const PYTHON_FILE = "respond.py";
const JAVASCRIPT_FILE = "respond.js";
/** A loop that prints must not fill the memory. Further lines are dropped. */
const MAX_PRINTED_LINES = 100;
const MAX_LINE_LENGTH = 1_000;
/** While Python is busy, the caller gets a heartbeat this often. */
const HEARTBEAT_INTERVAL_MS = 100;

const printed: string[] = [];
const takePrinted = (): string[] => printed.splice(0);
let python: Promise<Python> | undefined;
let sendHeartbeat = (): void => {};

/**
 * Rejects if the code has a syntax error, throws while it is
 * loaded, or defines no function, and with an InterpreterError if Python cannot be started. Calls
 * `onHeartbeat` just before it runs the code, and whenever Python is busy within its time limit.
 */
export async function loadFunction({ code, python: files }: Source, onHeartbeat = (): void => {}): Promise<LoadedFunction> {
	const interpreter = files && (await usablePython(files));
	sendHeartbeat = onHeartbeat;
	onHeartbeat();
	takePrinted();
	const restart = async (): Promise<LoadedFunction> => {
		if (interpreter === null) return { respond: await loadJavaScript(code), file: JAVASCRIPT_FILE, takePrinted, restart };
		return { respond: interpreter.load(code, PYTHON_FILE), file: PYTHON_FILE, takePrinted, restart };
	};
	return restart();
}

/** Whether the code was stopped because it did not end. Only Python can do that without ending the worker. */
export function isTimeout(error: unknown): boolean {
	return error instanceof Error && error.name === "TimeoutError";
}

/** Returns the first line number in this file that the stack trace mentions; null if there is none. */
export function lineInStack(stack: string, file: string): number | null {
	const line = stack.split(`${file}:`)[1]?.match(/^\d+/)?.[0];
	return line === undefined ? null : Number(line);
}

/** The line of the visitor's code at which loading or a call failed; null if the browser does not tell. */
export function lineOfError(error: unknown): number | null {
	if (!(error instanceof Error)) return null;
	const { stack = "", lineNumber, line } = error as Error & { readonly lineNumber?: number; readonly line?: number };
	// A syntax error has no stack. Firefox and WebKit give its line in a property of their own.
	const syntaxLine = error instanceof SyntaxError ? (lineNumber ?? line) : undefined;
	return lineInStack(stack, PYTHON_FILE) ?? lineInStack(stack, JAVASCRIPT_FILE) ?? syntaxLine ?? null;
}

function print(line: string): void {
	if (printed.length < MAX_PRINTED_LINES) printed.push(line.slice(0, MAX_LINE_LENGTH));
}

async function loadJavaScript(code: string): Promise<UserRespond> {
	for (const method of ["log", "info", "debug", "warn", "error", "dir", "table"] as const)
		console[method] = (...values: unknown[]) => print(values.map(formatPrinted).join(" "));
	const functions = functionsOf(await importText(code, JAVASCRIPT_FILE));
	const respond: Respond = (state, message) => asNode(state, () => functions(state, message));
	const routines = Object.entries(functions.routines ?? {}).map(([name, routine]): [string, Routine] => [
		name,
		(state) => asNode(state, () => routine(state)),
	]);
	return Object.assign(respond, { routines: Object.fromEntries(routines) });
}

/** During the call, Math.random() and Date.now() are the node's. */
function asNode<Result>(state: State, call: () => Result): Result {
	const [random, now] = [Math.random, Date.now];
	Math.random = state.random;
	Date.now = () => Math.round(state.now * 1_000);
	try {
		return call();
	} finally {
		Math.random = random;
		Date.now = now;
	}
}

function formatPrinted(value: unknown): string {
	if (value instanceof Set || value instanceof Map) return `${value.constructor.name} ${formatValue([...value])}`;
	if (value instanceof Error || typeof value === "string" || typeof value === "number") return String(value);
	return formatValue(value);
}

async function usablePython(files: PythonFiles): Promise<Python> {
	try {
		python ??= startPython(files);
		if ((await python).isBroken) python = startPython(files);
		return await python;
	} catch (error) {
		python = undefined;
		throw new InterpreterError(`Python could not be started in this browser: ${String(error)}`, { cause: error });
	}
}

async function startPython(files: PythonFiles): Promise<Python> {
	let heartbeatAt = 0;
	const onBusy = (): void => {
		if (Date.now() - heartbeatAt < HEARTBEAT_INTERVAL_MS) return;
		heartbeatAt = Date.now();
		sendHeartbeat();
	};
	return new Python(await startPyodide(files), { now: Date.now, print, onBusy });
}
