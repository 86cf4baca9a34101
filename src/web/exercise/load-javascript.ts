// Loads a visitor's JavaScript. During a call its clock and its randomness are those of the calling
// node, so that a simulation is reproducible, and what it prints is collected for the page.
import type { UserRespond } from "../../protocol/custom-respond.ts";
import type { Respond, Routine, State } from "../../protocol/respond.ts";
import { functionsOf } from "../../protocol/user-functions.ts";
import { formatValue } from "../../protocol/valid-actions.ts";
import { importText } from "./import-text.ts";
import { JAVASCRIPT_FILE, print } from "./loaded-function.ts";

export async function loadJavaScript(code: string): Promise<UserRespond> {
	for (const method of ["log", "info", "debug", "warn", "error", "dir", "table"])
		Object.assign(console, { [method]: (...values: unknown[]) => print(values.map(formatPrinted).join(" ")) });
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
