// Loads a visitor's JavaScript. During a call its clock and its randomness are those of the calling
// node, so that a simulation is reproducible, and what it prints is collected for the page. Each
// node runs the file itself, and so has top-level variables of its own, as a real node has.
import type { RoutineName, UserRespond } from "../../protocol/custom-respond.ts";
import type { Respond, Routine, State } from "../../protocol/respond.ts";
import { functionsOf } from "../../protocol/user-functions.ts";
import { formatValue } from "../../protocol/valid-actions.ts";
import { importText } from "./import-text.ts";
import { JAVASCRIPT_FILE, print, takePrinted } from "./loaded-function.ts";

export async function loadJavaScript(code: string): Promise<UserRespond> {
	for (const method of ["log", "info", "debug", "warn", "error", "dir", "table"]) {
		Object.assign(console, { [method]: (...values: unknown[]) => print(values.map(formatPrinted).join(" ")) });
	}
	const runFile = await compile(code);
	const names = Object.keys(runFile().routines ?? {}) as RoutineName[];
	const copies = new WeakMap<State["memory"], UserRespond>();
	const copyOf = ({ memory }: State): UserRespond => {
		if (!copies.has(memory)) {
			copies.set(memory, runFile());
			// What the file prints while it loads has been shown once already.
			takePrinted();
		}
		return copies.get(memory)!;
	};
	const respond: Respond = (state, message) => asNode(state, () => copyOf(state)(state, message));
	const routines = names.map((name): [string, Routine] => [
		name,
		(state) => asNode(state, () => copyOf(state).routines![name]!(state)),
	]);
	return Object.assign(respond, { routines: Object.fromEntries(routines) });
}

/**
 * A module runs only once, and importing it for each of a thousand nodes would take seconds. So it
 * becomes the body of a function, with the same line numbers, in which each export stores a getter.
 */
async function compile(code: string): Promise<() => UserRespond> {
	const body = code
		.replaceAll(/\bexport default (?=(?:async )?function +(\w+))/g, ";__exports.default = () => $1; ")
		.replaceAll(/\bexport default\b/g, ";__exports.default = () => __default; const __default =")
		.replaceAll(/\bexport +(?=(?:async )?(?:function|class|const|let|var)[ *]+(\w+))/g, ";__exports.$1 = () => $1; ")
		.replaceAll(/\bexport *\{([\w\s,]*)\}/g, (_, list: string) =>
			list.replaceAll(
				/(\w+)(?: as (\w+))?,?/g,
				(__, local: string, name?: string) => `;__exports.${name ?? local} = () => ${local};`,
			),
		);
	const module = await importText(`export default (__exports) => {${body}\n}`, JAVASCRIPT_FILE).catch(async () => {
		// A syntax error is reported for the code as the student wrote it.
		await importText(code, JAVASCRIPT_FILE);
		throw new Error('this page cannot run "import", "await" outside a function, or this form of "export"');
	});
	return () => {
		const getters: Record<string, () => unknown> = {};
		(module["default"] as (exports: typeof getters) => void)(getters);
		return functionsOf(Object.fromEntries(Object.entries(getters).map(([name, get]) => [name, get()])));
	};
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
