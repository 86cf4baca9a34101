// Resolves host names without blocking anything else. Node runs the system resolver (getaddrinfo) on only two threads,
// cannot cancel it, and waits for it at exit. So two dead names would hold up every other lookup, and the shutdown.
// Lookups therefore run in a helper process that ends when it is idle. dns.resolve() would not need one, but it ignores
// the hosts file, search domains and mDNS.
import { type ChildProcess, spawn } from "node:child_process";
import { ADDRCONFIG, getDefaultResultOrder, type LookupAddress, lookup } from "node:dns";
import { isIP, type LookupFunction } from "node:net";
import { attempt } from "../common/attempt.ts";

/** The timeout for a name lookup: long enough for the system resolver to try three name servers twice. */
const LOOKUP_TIMEOUT_MS = 60_000;
/**
 * The idle timeout of the DNS helper process. It exceeds the pause between two dials, so that retries reuse the helper.
 */
const HELPER_IDLE_MS = 40_000;
/** The number of concurrent lookups per helper process. Any more start another helper. */
const LOOKUPS_PER_HELPER = 16;
const HELPER_SOURCE = `
	process.title = "gimps-node dns";
	const end = () => process.kill(process.pid, "SIGKILL");
	process.on("disconnect", end).on("error", end).on("message", ({ name, options }) =>
		require("node:dns").lookup(name, options, (error, found) => process.send({ name, found, code: error?.code })));`;

interface Answer {
	readonly name: string;
	readonly found?: LookupAddress[];
	readonly code?: string | undefined;
}

const inFlight = new Map<string, PromiseWithResolvers<Answer>>();
const helpers = new Set<Helper>();

/**
 * Resolves with all addresses of a name, or rejects with an error whose `code` is the resolver's. Concurrent callers
 * share one lookup, which keeps the process alive only while one of them waits.
 */
export async function resolveName(name: string, signal?: AbortSignal): Promise<LookupAddress[]> {
	signal?.throwIfAborted();
	if (isIP(name) !== 0) return [{ address: name, family: isIP(name) }];

	const { promise: givenUp, resolve, reject } = Promise.withResolvers<Answer>();
	const timer = setTimeout(() => resolve({ name, code: "EAI_AGAIN" }), LOOKUP_TIMEOUT_MS);
	const onAbort = (): void => reject(signal!.reason);
	signal?.addEventListener("abort", onAbort);

	try {
		const { found, code } = await Promise.race([answerFor(name), givenUp]);
		if (code === undefined) return found!;
		throw Object.assign(new Error(`getaddrinfo ${code} ${name}`), { code, syscall: "getaddrinfo", hostname: name });
	} finally {
		clearTimeout(timer);
		signal?.removeEventListener("abort", onAbort);
	}
}

const lastFound = new Map<string, LookupAddress[]>();

/**
 * Returns a function for Node's `lookup` option, for repeated requests to configured hosts. It returns cached addresses
 * and refreshes them in the background, so a slow resolver delays only the first request.
 */
export function cachedLookup(signal: AbortSignal): LookupFunction {
	return (name, { all }, reply) => {
		void answerFor(name).then(({ found }) => found && lastFound.set(name, found));
		Promise.resolve(lastFound.get(name) ?? resolveName(name, signal)).then(
			(found) => (all === true ? reply(null, found) : reply(null, found[0]!.address, found[0]!.family)),
			(error: Error) => reply(error, []),
		);
	};
}

function answerFor(name: string): Promise<Answer> {
	if (!inFlight.has(name)) {
		inFlight.set(name, Promise.withResolvers());
		const helper = name === "localhost" ? undefined : freeHelper();
		if (helper === undefined) lookUpHere(name);
		else helper.ask(name);
	}
	return inFlight.get(name)!.promise;
}

/** Returns a helper with spare capacity, or undefined if one is needed but this process may not start it. */
function freeHelper(): Helper | undefined {
	return [...helpers].find(({ names }) => names.size < LOOKUPS_PER_HELPER) ?? attempt(() => new Helper(), undefined);
}

function finish(answer: Answer): void {
	inFlight.get(answer.name)?.resolve(answer);
	inFlight.delete(answer.name);
}

/** The options with which net.connect() resolves a name. */
function lookupOptions() {
	return { all: true, hints: process.platform === "win32" ? 0 : ADDRCONFIG, order: getDefaultResultOrder() } as const;
}

function lookUpHere(name: string): void {
	lookup(name, lookupOptions(), (error, found) => finish({ name, found, code: error?.code }));
}

class Helper {
	readonly names = new Set<string>();
	readonly #child: ChildProcess;
	readonly #idleTimer: NodeJS.Timeout;

	constructor() {
		// Request two threads per lookup, because libuv uses at most half of its threads for lookups.
		const env = { ...process.env, NODE_OPTIONS: "", UV_THREADPOOL_SIZE: String(2 * LOOKUPS_PER_HELPER) };
		this.#child = spawn(process.execPath, ["--eval", HELPER_SOURCE], {
			env,
			stdio: ["ignore", "ignore", "ignore", "ipc"],
			windowsHide: true,
		});

		this.#child.on("message", (answer: Answer) => {
			this.names.delete(answer.name);
			this.#idleTimer.refresh();
			finish(answer);
		});
		this.#child.on("error", () => this.#end()).on("exit", (_, signal) => this.#end(signal));
		this.#child.unref();
		this.#child.channel?.unref();
		this.#idleTimer = setTimeout(() => this.names.size === 0 && this.#end(), HELPER_IDLE_MS).unref();
		helpers.add(this);
	}

	ask(name: string): void {
		this.names.add(name);
		if (this.#child.connected) this.#child.send({ name, options: lookupOptions() });
	}

	/**
	 * Ends the DNS helper process. Its unfinished lookups are repeated in this process, unless it was ended by SIGINT or
	 * SIGTERM, which means that this process is being stopped too.
	 */
	#end(signal: NodeJS.Signals | null = null): void {
		if (!helpers.delete(this)) return;
		clearTimeout(this.#idleTimer);
		if (this.#child.connected) this.#child.disconnect();
		for (const name of this.names) {
			if (signal === "SIGINT" || signal === "SIGTERM") finish({ name, code: "ECANCELLED" });
			else lookUpHere(name);
		}
	}
}
