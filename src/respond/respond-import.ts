// Imports the current version of a user's file in JavaScript or TypeScript, and of the user's files that it imports.
// Node caches ES modules by their URL, so each load adds its own query to the URLs. CommonJS modules are removed from
// their cache instead.
import { readFileSync } from "node:fs";
import module, { type ResolveHookSync } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { types } from "node:util";
import { Worker } from "node:worker_threads";
import { requireCache, type SourceFiles } from "./respond-sources.ts";
import { startWorkClock } from "./work-clock.ts";

/**
 * Resolves "gimps-node/respond" to an empty module. `import { type Respond }` still imports it at run time, even where
 * the package is not installed.
 */
const ALIASES: Readonly<Record<string, string>> = { "gimps-node/respond": "data:text/javascript," };
/** Matches an import specifier that names a file rather than a package. */
const FILE_SPECIFIER = /^([./#]|file:)/;
/** The code of the thread in importEnds(). It posts a message when the import has finished, successfully or not. */
const TRIAL_IMPORT = `
import module from "node:module";
import { parentPort, workerData } from "node:worker_threads";
process.argv = workerData.argv;
globalThis.self ??= globalThis;
module.registerHooks({ resolve: (name, context, next) => next(workerData.aliases[name] ?? name, context) });
const report = () => parentPort.postMessage("import ended");
import(workerData.url).then(report, report);`;
const POLL_INTERVAL_MS = 100;

type Exports = Readonly<Record<string, unknown>>;
let loadCount = 0;

/**
 * Imports the current version of a file, and adds every loaded file to `sources`. Errors in the user's code propagate.
 */
export async function importAfresh(path: string, sources: SourceFiles, loadMs: number): Promise<Exports> {
	// Refuse to reload if one of the user's ES modules was loaded with require(), because Node cannot reload such a
	// module or its imports.
	const stuck = sources.paths.find((file) => types.isModuleNamespaceObject(requireCache[file]?.exports));
	if (stuck !== undefined) {
		throw new Error(`restart the node to use the new version, because require() has loaded the ES module ${stuck}`);
	}

	const query = `?load=${++loadCount}`;
	const url = pathToFileURL(path).href + query;
	const tried = readFileSync(path);

	if (!(await importEnds(url, loadMs))) {
		throw new Error("the code outside its functions did not finish running, so the file was not loaded");
	}
	if (!tried.equals(readFileSync(path))) return importAfresh(path, sources, loadMs);

	// A file from the exercise page may use the browser's name for the global object.
	(globalThis as { self?: unknown }).self ??= globalThis;

	const hooks = module.registerHooks({ resolve: resolveAfresh(query, sources) });
	return import(url).finally(() => hooks.deregister());
}

/**
 * Evicts the user's files from require()'s cache, and returns a resolve hook that appends `query` to their URLs so that
 * they load again. The hook sees all imports of the process, but changes only those of this load.
 */
function resolveAfresh(query: string, sources: SourceFiles): ResolveHookSync {
	/** The URLs of the files loaded so far. They omit the ?load= query, as does the `parentURL` of a require() call. */
	const loaded = new Set<string>();
	const requiring = new Set(sources.paths.filter((file) => (requireCache[file]?.children.length ?? 0) > 0));
	for (const file of sources.paths) delete requireCache[file];
	return (name, context, next) => {
		const resolved = next(ALIASES[name] ?? name, context);
		const { parentURL = "", conditions } = context;
		const isOurs = name.endsWith(query) || parentURL.endsWith(query) || loaded.has(parentURL);
		if (!isOurs || !FILE_SPECIFIER.test(name) || !resolved.url.startsWith("file:")) return resolved;

		const path = fileURLToPath(resolved.url);
		const url = pathToFileURL(path).href;
		// Evict the file from require()'s cache, in case an earlier node in this process has loaded it.
		if (!loaded.has(url)) delete requireCache[path];
		loaded.add(url);
		sources.addImport(path);
		if ([...conditions].includes("require")) return resolved;

		// Preload a CommonJS file with require(). When import() reloads `module.exports = require("./other")`, Node
		// mistakes the other file for a circular dependency, and does not run it.
		if (requiring.delete(path)) module.createRequire(path)(path);
		return { ...resolved, url: url + query };
	};
}

/**
 * Whether importing `url` finishes in time. An import cannot be interrupted, so it is tried in a worker thread that can
 * be terminated.
 */
function importEnds(url: string, loadMs: number): Promise<boolean> {
	// `stdout: true` and `stderr: true` keep the thread's output off the terminal.
	const thread = new Worker(new URL(`data:text/javascript,${encodeURIComponent(TRIAL_IMPORT)}`), {
		workerData: { url, aliases: ALIASES, argv: process.argv },
		stdout: true,
		stderr: true,
	});
	const elapsedMs = startWorkClock(() => process.cpuUsage());
	let remainingMs = loadMs;
	const timer = setInterval(() => {
		remainingMs -= elapsedMs();
		if (remainingMs <= 0) void thread.terminate();
	}, POLL_INTERVAL_MS);
	return new Promise<boolean>((resolve, reject) => {
		// Check the message's content, because under `node --watch`, Node also sends its own messages.
		thread.on("message", (message) => message === "import ended" && resolve(true));
		thread.on("error", reject).on("exit", () => resolve(false));
	}).finally(() => {
		clearInterval(timer);
		void thread.terminate();
	});
}
