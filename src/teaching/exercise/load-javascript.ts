// Loads a student's JavaScript or TypeScript. During a call its clock and its randomness are those of the calling
// node, so that a simulation is reproducible, and what it prints is collected for the student. Each
// node runs the file itself, and so has top-level variables of its own, as a real node has.
import { transform } from "sucrase";
import type { RoutineName, UserRespond } from "../../protocol/custom-respond.ts";
import type { Respond, Routine, State } from "../../protocol/respond.ts";
import { functionsOf } from "../../protocol/user-functions.ts";
import { formatValue } from "../../protocol/valid-actions.ts";
import { importText } from "./import-text.ts";
import { JAVASCRIPT_FILE, print, takePrinted } from "./loaded-function.ts";

/** The other files of a submission, by their paths relative to the folder of its main file. */
export type Helpers = Readonly<Record<string, string>>;
type Exports = Record<string, unknown>;
type ModuleBody = (module: { exports: Exports }, exports: Exports, require: (name: string) => Exports) => void;

const EXTENSIONS = ["", ".ts", ".js", ".mjs", ".cjs", "/index.ts", "/index.js"];

export async function loadJavaScript(code: string, helpers: Helpers = {}): Promise<UserRespond> {
	for (const method of ["log", "info", "debug", "warn", "error", "dir", "table"]) {
		Object.assign(console, { [method]: (...values: unknown[]) => print(values.map(formatPrinted).join(" ")) });
	}
	const runFile = await link(code, helpers);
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

/** The paths that `import name` in the file `importer` may mean, the most likely first. */
export function pathsOfImport(name: string, importer: string): string[] {
	if (!name.startsWith(".")) return [];
	const parts = importer.split("/").slice(0, -1);
	for (const part of name.split("/")) {
		if (part === ".." && parts.pop() === undefined) return [];
		if (part !== ".." && part !== ".") parts.push(part);
	}
	const path = parts.join("/");
	return [...EXTENSIONS.map((extension) => path + extension), path.replace(/\.js$/, ".ts")];
}

/**
 * Returns the file as the body of a CommonJS module, without types and with the same line numbers.
 * Throws a SyntaxError.
 */
export function toCommonJs(code: string): string {
	try {
		return transform(code.replace(/^#!/, "//"), { transforms: ["typescript", "imports"], disableESTransforms: true })
			.code;
	} catch (error) {
		const { message, loc } = error as Error & { readonly loc?: { readonly line: number } };
		const syntaxError = new SyntaxError(message.replace(/ \(\d+:\d+\)$/, ""));
		throw Object.assign(syntaxError, { stack: "", lineNumber: loc?.line });
	}
}

/**
 * An ES module runs only once, and importing it for each of a thousand nodes would take seconds. So
 * each file becomes a function. The result runs them, and returns the main file's exports.
 */
async function link(code: string, helpers: Helpers): Promise<() => UserRespond> {
	const bodies = new Map([["", await compile(code, JAVASCRIPT_FILE)]]);
	for (const [path, text] of Object.entries(helpers)) {
		const body = await compile(text, "helper.js").catch((error: unknown) => {
			throw new Error(`${String(error)} (in ${path})`);
		});
		bodies.set(path, body);
	}
	return () => {
		const modules = new Map<string, { exports: Exports }>();
		const run = (path: string): Exports => {
			if (!modules.has(path)) {
				const module = { exports: {} };
				modules.set(path, module);
				bodies.get(path)!(module, module.exports, (name) => importFrom(path, name));
			}
			return modules.get(path)!.exports;
		};
		const importFrom = (importer: string, name: string): Exports => {
			if (name === "gimps-node/respond") return {};
			const path = pathsOfImport(name, importer).find((each) => Object.hasOwn(helpers, each));
			if (path !== undefined) return run(path);
			throw new Error(`the checker cannot import "${name}": it has no packages, and only the files of this solution`);
		};
		const exported = run("");
		// `module.exports = respond` makes the function the whole module.
		return functionsOf(typeof exported === "function" ? { ...(exported as Exports), default: exported } : exported);
	};
}

async function compile(code: string, file: string): Promise<ModuleBody> {
	// The inner function lets the file declare these three names itself.
	const body = toCommonJs(code);
	const importAs = (kind: "" | "async") =>
		importText(`export default (module, exports, require) => (${kind} () => {${body}\n})()`, file);
	const module = await importAs("").catch(async () => {
		await importAs("async");
		throw new Error('the checker cannot run "await" outside a function');
	});
	return module["default"] as ModuleBody;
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
