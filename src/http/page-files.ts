// Serves the static files of the web pages, which the build puts into dist/. Each file gets a Content-Security-Policy, which prevents the page from
// loading anything from other servers or connecting to them.
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { readIfPresent } from "../platform/atomic-file.ts";
import { type HttpResponse, text } from "./http.ts";

/** The path works from both src/http and dist/cli. */
const BUILT_PAGE = new URL("../../dist/page/", import.meta.url);

const CONTENT_TYPES: Readonly<Record<string, string>> = {
	html: "text/html; charset=utf-8",
	js: "text/javascript; charset=utf-8",
	css: "text/css; charset=utf-8",
	svg: "image/svg+xml",
};

/** Returns a Content-Security-Policy. Each of these five kinds of content may come from this server only, unless `allowed` gives its sources. */
export function contentPolicy(allowed: { readonly [Kind in "script" | "style" | "img" | "connect" | "worker"]?: string }): string {
	const sources = { script: "'self'", style: "'self'", img: "'self'", connect: "'self'", worker: "'self'", ...allowed };
	const rules = Object.entries(sources).map(([kind, from]) => `${kind}-src ${from}`);
	return ["default-src 'none'", ...rules, "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'"].join("; ");
}

const POLICY = contentPolicy({});
/** gossip.html simulates a network and runs code that the user types. Its policy forbids fetch() to servers, so the code cannot control our nodes. */
const SIMULATION_FILES: Readonly<Record<string, string>> = {
	"gossip.html": "../standalone/standalone.html",
	"micropython.js": "../standalone/micropython.js",
};
const SIMULATION_POLICY = contentPolicy({
	script: "'self' 'unsafe-inline' 'wasm-unsafe-eval' blob:",
	style: "'unsafe-inline'",
	img: "'none'",
	connect: "blob:",
	worker: "blob:",
});

/** Valid file names. None of them leads out of the folder. */
const PAGE_FILE = /^(?:assets\/)?\w[\w.-]*$/;

/** path: relative to the folder of the page; "" is the page itself. A missing file gives null, except that a missing page gives a 503. */
export async function readPageFile(path: string, acceptsGzip: boolean): Promise<HttpResponse | null> {
	const name = path === "" ? "index.html" : path;
	const type = CONTENT_TYPES[name.split(".").at(-1) ?? ""];
	if (type === undefined || !PAGE_FILE.test(name)) return null;
	const simulation = SIMULATION_FILES[name];
	const bytes = await readIfPresent(fileURLToPath(new URL(simulation ?? name, BUILT_PAGE)));
	if (bytes === undefined && path !== "") return null;
	if (bytes === undefined) return text("The dashboard's page is not built yet: run `npm run build` in the project's folder.\n", 503);
	const headers = {
		"referrer-policy": "no-referrer",
		"cross-origin-opener-policy": "same-origin",
		vary: "accept-encoding",
		"content-security-policy": simulation === undefined ? POLICY : SIMULATION_POLICY,
		"content-type": type,
		"cache-control": path.startsWith("assets/") ? "public, max-age=31536000, immutable" : "no-cache",
		...(acceptsGzip ? { "content-encoding": "gzip" } : {}),
	};
	return { headers, body: acceptsGzip ? await promisify(gzip)(bytes) : bytes };
}
