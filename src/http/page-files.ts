// Serves the static files of the web pages, which the build puts into dist/. Each file gets a Content-Security-Policy,
// which prevents the page from loading anything from other servers or connecting to them. A file is compressed only
// once, and a browser that has it need not load it again, so that a whole class can load the Python interpreter from a
// laptop.
import { readFile, stat } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { waitForBuiltFile } from "../platform/built-files.ts";
import { type HttpResponse, text } from "./http.ts";
import { howToBuild } from "../platform/install-advice.ts";

/** The folder of the built pages. The relative path works from both src/http and dist/cli. */
const BUILT_PAGE = new URL("../../dist/page/", import.meta.url);

const CONTENT_TYPES: Readonly<Record<string, string>> = {
	html: "text/html; charset=utf-8",
	js: "text/javascript; charset=utf-8",
	css: "text/css; charset=utf-8",
	txt: "text/plain; charset=utf-8",
	svg: "image/svg+xml",
};

/**
 * Returns a Content-Security-Policy that restricts scripts, styles, images, connections and workers to this server.
 * `allowed` overrides the sources for any of them.
 */
export function contentPolicy(allowed: {
	readonly [Kind in "script" | "style" | "img" | "connect" | "worker"]?: string;
}): string {
	const sources = { script: "'self'", style: "'self'", img: "'self'", connect: "'self'", worker: "'self'", ...allowed };
	const rules = Object.entries(sources).map(([kind, from]) => `${kind}-src ${from}`);
	return ["default-src 'none'", ...rules, "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'"].join("; ");
}

const POLICY = contentPolicy({});
/**
 * The built files of the exercise page, by request path. That page simulates a network and runs code that the user
 * types. Its policy forbids fetch() to servers, so the code cannot control our nodes.
 */
const SIMULATION_FILES: Readonly<Record<string, string>> = {
	"gossip.html": "../standalone/standalone.html",
	"pyodide.js": "../python/pyodide.js",
};
const SIMULATION_POLICY = contentPolicy({
	script: "'self' 'unsafe-inline' 'wasm-unsafe-eval' blob: data:",
	style: "'unsafe-inline'",
	img: "'none'",
	connect: "blob:",
	worker: "blob:",
});

/** Matches the file names that may be served, which excludes path traversal. */
const PAGE_FILE = /^(?:assets\/)?\w[\w.-]*$/;

/**
 * A cache of static files. All requests for a file share one copy and one compression, however slowly their clients
 * read.
 */
const sharedFiles = new Map<string, { readonly etag: string; readonly bytes: Promise<Buffer> }>();

/**
 * Serves a static file. `path` is relative to BUILT_PAGE, and "" means index.html. A missing file gives null, except
 * that a missing page gives a 503.
 */
export async function readPageFile(path: string, acceptsGzip: boolean): Promise<HttpResponse | null> {
	const name = path === "" ? "index.html" : path;
	const type = CONTENT_TYPES[name.split(".").at(-1) ?? ""];
	if (type === undefined || !PAGE_FILE.test(name)) return null;

	const simulation = SIMULATION_FILES[name];
	const file = fileURLToPath(new URL(simulation ?? name, BUILT_PAGE));
	if (simulation !== undefined) await waitForBuiltFile(file);

	const found = await stat(file).catch(() => undefined);
	if (found?.isFile() !== true) {
		return path === "" ? text(`The dashboard is not built yet: ${howToBuild()}\n`, 503) : null;
	}

	// The ETag is weak, because it is the same with and without compression.
	const etag = `W/"${found.size}-${found.mtimeMs}"`;
	const headers = {
		"referrer-policy": "no-referrer",
		"cross-origin-opener-policy": "same-origin",
		etag,
		vary: "accept-encoding",
		"content-security-policy": simulation === undefined ? POLICY : SIMULATION_POLICY,
		"content-type": type,
		"cache-control": path.startsWith("assets/") ? "public, max-age=31536000, immutable" : "no-cache",
		...(acceptsGzip ? { "content-encoding": "gzip" } : {}),
	};
	return { headers, body: await readShared(file, etag, acceptsGzip) };
}

function readShared(file: string, etag: string, isCompressed: boolean): Promise<Buffer> {
	const key = `${isCompressed} ${file}`;
	const known = sharedFiles.get(key);
	if (known?.etag === etag) return known.bytes;

	const bytes = readFile(file).then((content) => (isCompressed ? promisify(gzip)(content) : content));
	sharedFiles.set(key, { etag, bytes });
	bytes.catch(() => sharedFiles.delete(key));
	return bytes;
}
