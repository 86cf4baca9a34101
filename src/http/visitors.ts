// The server of the page for visitors (--visitors): a browser that opens this page becomes a node of the network. The
// server is open to other machines, so it has a port of its own and offers neither logs nor control over nodes. Its
// routes, apart from the files of the page:
//   /network      the nodes that a visitor can connect to, the other visitors, and the settings of the search
//   /connect/ID   a WebSocket to the node with this id
//   /class        the WebSocket of a student, if this is a class: there each visitor writes the function with which their node answers messages
//   /class/network   the nodes and links of a class
import { readFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { connect } from "node:net";
import { hostname } from "node:os";
import type { Duplex } from "node:stream";
import { isLoopback } from "../common/address.ts";
import { dropOldest } from "../common/drop-oldest.ts";
import { visitorName } from "../common/visitor-name.ts";
import { clientAddress } from "./client-address.ts";
import { json, listen, refuseUpgrade, text } from "./http.ts";
import { waitForBuiltFile } from "../platform/built-files.ts";
import { contentPolicy, readPageFile } from "./page-files.ts";
import type { WatchedNode } from "./nodes.ts";

/** Matches the static files that may be served to visitors. */
const PUBLIC_FILES = /^(join\.html|favicon\.svg|LICENSES\.txt|pyodide\.js|assets\/[\w.-]+)$/;
/**
 * The squaring code for primality tests in the browser, in the variant for all processors. The path works from both
 * src/http and dist/cli.
 */
const KERNEL = new URL("../../dist/kernels/wasm-128.wasm", import.meta.url);
const WEBASSEMBLY = "'self' 'wasm-unsafe-eval'";
const POLICY = contentPolicy({ script: WEBASSEMBLY, img: "'self' data:" });
/**
 * The Content-Security-Policy in a class. It lets the page run the student's code in a sandboxed frame, but still
 * allows connections only to this server.
 */
const CLASS_POLICY = contentPolicy({
	script: `${WEBASSEMBLY} blob: data:`,
	img: "'self' data:",
	connect: "'self' blob:",
	worker: "'self' blob:",
});

/** The id and display name of a node, or of a browser that has joined as one. */
export interface Host {
	readonly id: number;
	readonly name: string;
}

/** What a node in a browser needs to know about the network. */
export interface NetworkInfo {
	/** The nodes that the browser can connect to. */
	readonly nodes: readonly Host[];
	/** The latest visitors, with the names that they chose. */
	readonly visitors: readonly Host[];
	/** The search range: the values of --from and --to. */
	readonly from: number;
	readonly to: number | null;
	/** The value of --prime-ttl. */
	readonly ttl: number;
	/** The value of --double-check. */
	readonly double_check: number;
	/** Whether the network is run by `gimps-node class`. If so, the browser connects to /class instead of /connect/ID. */
	readonly is_class: boolean;
}

export interface VisitorsOptions {
	readonly port: number;
	/** The value of --public-url. */
	readonly publicUrl: string | null;
	/** Host names to accept besides this machine's own and that of the public URL. */
	readonly allowedHosts?: readonly string[];
	/** Tells the operator that a proxy seems to be set up wrongly. It is called only once for each distinct hint. */
	readonly warn: (hint: string) => void;
	readonly network: () => Omit<NetworkInfo, "visitors" | "is_class">;
	/** Connects a browser's WebSocket to the node with this id. */
	readonly connect: (id: number, request: IncomingMessage, socket: Duplex, head: Buffer, clientHost: string) => void;
	/** Accepts the WebSocket of a student. Present only in a class. */
	readonly attend?: ((request: IncomingMessage, socket: Duplex, head: Buffer) => void) | undefined;
	/** Returns the class's nodes and links, for the students' view. Present only in a class. */
	readonly classNetwork?: (() => unknown) | undefined;
}

/** How many visitors' names are remembered, so that their finds can be credited after they have left. */
const MAX_VISITORS = 200;
/**
 * The connection limit of the visitors' server. It is high because a whole room scans the QR code together, and each
 * browser opens up to six connections.
 */
const MAX_CONNECTIONS = 1_024;
const REFUSED_HINT =
	"a browser was refused because it came from a page with another URL; if that is your proxy or DNS name, pass it with --public-url";
const NO_CLIENT_ADDRESS_HINT =
	"the proxy does not send X-Forwarded-For, so no limits or bans apply to visitors; make it set that header";

/** Starts the server for visitors. Rejects with the system's error, such as EADDRINUSE. */
export async function startVisitors(options: VisitorsOptions) {
	const { port, publicUrl, allowedHosts = [], network, attend } = options;
	const publicPath = publicUrl === null ? [] : new URL(publicUrl).pathname.split("/").slice(1, -1);

	/** Strips the --public-url prefix from a request path, if present. Some proxies pass it on, and others remove it. */
	const routeOf = (path: readonly string[]) =>
		path.length > publicPath.length && publicPath.every((part, index) => part === path[index])
			? path.slice(publicPath.length)
			: path;

	let kernel: Buffer | undefined;
	const givenHints = new Set<string>();
	const warnOnce = (hint: string): void => {
		if (!givenHints.has(hint)) options.warn(hint);
		givenHints.add(hint);
	};

	/** The visitors' names by node id, oldest first. */
	const visitors = new Map<number, string>();
	const remember = (id: number, name: string | undefined): void => {
		if (!Number.isSafeInteger(id) || id <= 0 || name === undefined) return;
		visitors.delete(id);
		visitors.set(id, name);
		dropOldest(visitors, MAX_VISITORS);
	};

	const list = (): Host[] => [...visitors].map(([id, name]) => ({ id, name }));
	const server = await listen(
		{
			host: "0.0.0.0",
			port,
			publicUrl,
			allowedHosts: [hostname(), `${hostname()}.local`, ...allowedHosts],
			maxConnections: MAX_CONNECTIONS,
			onUpgradeRefused: () => warnOnce(REFUSED_HINT),
			upgrade: ({ path, query, headers }, request, socket, head) => {
				const [first, id] = routeOf(path);
				if (first === "class" && attend !== undefined) return attend(request, socket, head);

				const node = network().nodes.find((candidate) => String(candidate.id) === id);
				if (first !== "connect" || node === undefined) return refuseUpgrade(socket, "404 Not Found");

				remember(Number(new URLSearchParams(query).get("id")), visitorName(query));
				const client = clientAddress(request);
				const isProxied =
					publicUrl?.startsWith(`${headers.origin}/`) === true && new URL(publicUrl).port !== String(port);
				if (isProxied && isLoopback(client) && headers["x-forwarded-for"] === undefined) {
					warnOnce(NO_CLIENT_ADDRESS_HINT);
				}
				options.connect(node.id, request, socket, head, client);
			},
		},
		async ({ path, headers }) => {
			const file = routeOf(path).join("/");
			if (file === "network") {
				return json({ ...network(), visitors: list(), is_class: attend !== undefined } satisfies NetworkInfo);
			}

			if (file === "class/network" && options.classNetwork !== undefined) {
				return json(options.classNetwork());
			}

			if (file === "kernel.wasm" && (await waitForBuiltFile(KERNEL))) {
				return { headers: { "content-type": "application/wasm" }, body: (kernel ??= await readFile(KERNEL)) };
			}

			const name = file === "" ? "join.html" : file;
			const response = PUBLIC_FILES.test(name)
				? await readPageFile(name, /\bgzip\b/.test(String(headers["accept-encoding"])))
				: null;
			if (response === null) return text(`not found: /${file}\n`, 404);

			return {
				...response,
				headers: { ...response.headers, "content-security-policy": attend === undefined ? POLICY : CLASS_POLICY },
			};
		},
	);
	return { ...server, list };
}

/**
 * Forwards a WebSocket request to the HTTP server of a cluster's node, with the browser's address in x-forwarded-for.
 */
export function forwardUpgrade(
	{ url, password }: WatchedNode,
	request: IncomingMessage,
	socket: Duplex,
	head: Buffer,
): void {
	const node = new URL(url);
	const forwarded = connect(Number(node.port), node.hostname, () => {
		// Rewrite Host and Origin, because the node accepts WebSockets only from its own origin. This server has already
		// checked the browser's real origin.
		const headers = {
			...request.headers,
			...password?.headers,
			host: node.host,
			origin: url,
			"x-forwarded-for": clientAddress(request),
		};
		const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}`);
		const [, query = ""] = (request.url ?? "").split("?");
		forwarded.write(`GET /connect?${query} HTTP/1.1\r\n${lines.join("\r\n")}\r\n\r\n`);
		forwarded.write(head);
		forwarded.pipe(socket).pipe(forwarded);
	});
	forwarded.on("error", () => socket.destroy()).on("close", () => socket.destroy());
	socket.on("error", () => forwarded.destroy()).on("close", () => forwarded.destroy());
}
