// Lets users write their respond function, the message handler of a node (protocol/respond.ts), in Python. The interpreter is MicroPython compiled to
// WebAssembly, so this works both in the daemon (--respond) and in the browser. Each message goes to Python as JSON; prelude.ts is the Python side.
import type { Action, Message, Respond } from "../protocol/respond.ts";
import { PRELUDE } from "./prelude.ts";
import { withoutServer, withoutUnpacking } from "./syntax.ts";

export interface MicroPython {
	runPython(code: string): unknown;
	readonly globals: { get(name: string): PythonFunction };
}
type PythonFunction = (...args: string[]) => unknown;

/** An uncaught Python exception. Its `stack` gives the user's file and line in the format of a JavaScript stack trace. */
class PythonError extends Error {
	override readonly name = "PythonError";

	constructor(traceback: string, file: string) {
		super(traceback.trim().split("\n").at(-1));
		// The innermost call in the user's file comes last.
		const line = [...traceback.matchAll(/File "(.*)", line (\d+)/g)].findLast(([, name]) => name === file)?.[2];
		this.stack = `${this.message}\n\tat ${file}${line === undefined ? "" : `:${line}`}`;
	}
}

/** The side effects of one call of the user's function, as _handle() in the prelude returns them. */
type Effects = readonly [
	peersMarkedAlive: readonly number[],
	isMarkedSeen: boolean,
	newLargestPrime: readonly [exponent: number, sender: number] | null,
	sent: readonly (readonly [to: readonly number[], message: Sent])[],
];
/** The originator is null for a new message of the node's own, and a number for a forwarded one. */
type Sent = readonly [msg_type: Message["msg_type"], ttl: number, data: number | null, originator: number | null];

export class Python {
	readonly #load: PythonFunction;
	readonly #handle: PythonFunction;

	constructor(interpreter: MicroPython) {
		interpreter.runPython(PRELUDE);
		this.#load = interpreter.globals.get("_load");
		this.#handle = interpreter.globals.get("_handle");
	}

	/**
	 * Returns the function `respond` that this source defines. It replaces any function that was loaded before. `file` is the name for error messages.
	 * Both this method and the returned function throw a PythonError if the Python code raises an exception.
	 */
	load(source: string, file: string): Respond {
		// The source may be a whole program with a Flask web server, or contain literals such as [*a, b]. MicroPython supports neither.
		callPython(file, this.#load, withoutUnpacking(withoutServer(source)), file);
		return (state, message) => {
			const stateFields = [state.id, state.peers, state.biggest_prime, state.biggest_prime_sender, state.msg_id, state.hasSeen(message)];
			const messageFields = [message.msg_type, message.msg_id, message.msg_forwarder, message.msg_originator, message.ttl, message.data];
			const effects = callPython(file, this.#handle, JSON.stringify([...stateFields, messageFields])) as string;
			return toActions(JSON.parse(effects) as Effects, state.id, message);
		};
	}
}

function callPython(file: string, fn: PythonFunction, ...args: string[]): unknown {
	try {
		return fn(...args);
	} catch (error) {
		throw error instanceof Error && error.name === "PythonError" ? new PythonError(error.message, file) : error;
	}
}

/** The action "hear" marks a peer as alive, "remember" marks the message as seen, and "believe" sets the largest prime. */
function toActions([alivePeers, isMarkedSeen, largest, sent]: Effects, id: number, message: Message): Action[] {
	const actions: Action[] = alivePeers.map((peer) => ({ do: "hear", peer }));
	if (isMarkedSeen) actions.push({ do: "remember" });
	if (largest !== null) actions.push({ do: "believe", exponent: largest[0], sender: largest[1] });
	for (const [to, [msg_type, ttl, data, originator]] of sent) {
		const fields = { msg_type, ttl, data, msg_forwarder: id, msg_originator: originator ?? id };
		// A new message gets its real msg_id from the node later. A forwarded one keeps its msg_id, and any fields that Python does not see.
		const base = originator === null ? { msg_id: 0 } : message;
		actions.push({ do: "send", to, message: { ...base, ...fields } as Message });
	}
	return actions;
}
