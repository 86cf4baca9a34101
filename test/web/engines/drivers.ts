// Starts a browser of each engine, behind one small interface. Playwright can drive only its own
// builds of Firefox and WebKit, so Debian's are driven by the W3C protocols: Firefox by WebDriver
// BiDi, WebKitGTK by classic WebDriver. WebKitGTK has Safari's engine, but not its shell.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import { WebSocket } from "ws";
import { isFullSweep } from "../../helpers/long.ts";
import { descendants } from "../../helpers/process-tree.ts";
import { TIMEOUT_MS, until } from "../../helpers/until.ts";
import { CHROMIUM, HEADLESS_SHELL, launch } from "../browser.ts";

export interface Driver {
	goto(url: string): Promise<unknown>;
	/** Evaluates an expression whose value is a promise of a string, and returns that string. */
	evaluate(expression: string): Promise<string>;
	resize(width: number, height: number): Promise<unknown>;
	/** Returns a PNG of the viewport. */
	screenshot(): Promise<Buffer>;
	/** The uncaught errors of the pages so far. */
	errors(): Promise<string[]>;
	close(): Promise<unknown>;
}

interface Place {
	/** The command that runs a program on the browser's host. */
	readonly prefix: readonly [string, ...string[]];
	/** An empty folder. */
	readonly home: string;
	/** Returns a free port of the host, which the test reaches on its own loopback. */
	readonly port: () => Promise<number>;
}

export const DRIVERS = { chromium, firefox, webkit };
export type Engine = keyof typeof DRIVERS;

const FIREFOX = process.env["FIREFOX"] ?? "firefox-esr";
const PROGRAMS = { chromium: [CHROMIUM], firefox: [FIREFOX], webkit: ["WebKitWebDriver", "Xvfb"] };

/** Says which program the engine needs and this machine lacks, if any. */
export function missingProgram(engine: Engine): string | undefined {
	const folders = (process.env["PATH"] ?? "").split(delimiter);
	const missing = PROGRAMS[engine].find((program) => !folders.some((folder) => existsSync(resolve(folder, program))));
	return missing === undefined ? undefined : `there is no ${missing} (.ci/run names Debian's packages)`;
}

async function chromium({ prefix, home }: Place, isAnimated: boolean): Promise<Driver> {
	const script = join(home, "chromium");
	const program = isFullSweep ? CHROMIUM : HEADLESS_SHELL;
	writeFileSync(script, `#!/bin/sh\nexec ${prefix.join(" ")} ${program} "$@"\n`, { mode: 0o755 });

	const browser = await launch(script);
	const page = await browser.newPage({ reducedMotion: isAnimated ? "no-preference" : "reduce" });
	page.setDefaultTimeout(TIMEOUT_MS);

	const errors: string[] = [];
	page.on("pageerror", (error) => errors.push(error.message));
	return {
		goto: (url) => page.goto(url),
		evaluate: (expression) => page.evaluate(expression),
		resize: (width, height) => page.setViewportSize({ width, height }),
		screenshot: () => page.screenshot(),
		errors: () => Promise.resolve(errors),
		close: () => browser.close(),
	};
}

const FIREFOX_PREFERENCES = {
	"network.captive-portal-service.enabled": false,
	"network.connectivity-service.enabled": false,
	// The room has no default route, which Firefox would take for being offline.
	"network.manage-offline-status": false,
	// Fewer processes start faster.
	"dom.ipc.processCount": 1,
	"dom.ipc.processPrelaunch.enabled": false,
	"fission.autostart": false,
	// Firefox would optimize all of Python's WebAssembly code in the background.
	"javascript.options.wasm_optimizingjit": isFullSweep,
	"browser.newtabpage.enabled": false,
	"browser.newtab.preload": false,
	"extensions.webextensions.remote": false,
};

/** Firefox logs this as an error even if the page handles it. */
const LOST_WEBSOCKET = /(connection to the server at|The connection to) wss?:/;

async function firefox(place: Place, isAnimated: boolean): Promise<Driver> {
	const motion = isAnimated ? {} : { "ui.prefersReducedMotion": 1, "layout.frame_rate": 10 };
	const preferences = Object.entries({ ...FIREFOX_PREFERENCES, ...motion }).map(
		([name, value]) => `user_pref("${name}", ${value});\n`,
	);
	writeFileSync(join(place.home, "user.js"), preferences.join(""));
	const port = await place.port();
	const program = start(place, [
		FIREFOX,
		"--headless",
		"--no-remote",
		"--profile",
		place.home,
		"--remote-debugging-port",
		String(port),
	]);
	const socket = await program.ready(async () => {
		const attempt = new WebSocket(`ws://127.0.0.1:${port}/session`);
		await once(attempt, "open");
		return attempt;
	});

	const errors: string[] = [];
	const calls: PromiseWithResolvers<unknown>[] = [];
	socket.on("message", (data: Buffer) => {
		const { id, method, params, error, message, result } = JSON.parse(data.toString());
		if (
			method === "log.entryAdded" &&
			params.type === "javascript" &&
			params.level === "error" &&
			!LOST_WEBSOCKET.test(params.text)
		) {
			errors.push(params.text);
		}
		if (error === undefined) calls[id]?.resolve(result);
		else calls[id]?.reject(new Error(`${error}: ${message}`));
	});
	socket
		.on("error", () => socket.terminate())
		.on("close", () => calls.forEach(({ reject }) => reject(new Error("Firefox has ended"))));
	const call = <T>(method: string, params: object): Promise<T> => {
		const id = calls.push(Promise.withResolvers()) - 1;
		socket.send(JSON.stringify({ id, method, params }), (error) => error && calls[id]!.reject(error));
		setTimeout(() => calls[id]!.reject(new Error(`Firefox has not answered ${method}`)), TIMEOUT_MS).unref();
		return calls[id]!.promise as Promise<T>;
	};

	await call("session.new", { capabilities: {} });
	await call("session.subscribe", { events: ["log.entryAdded"] });
	const { context } = await call<{ context: string }>("browsingContext.create", { type: "tab" });
	return {
		goto: (url) => call("browsingContext.navigate", { context, url, wait: "complete" }),
		evaluate: async (expression) => {
			type Evaluated = { result: { value: string }; exceptionDetails?: { text: string } };
			const { result, exceptionDetails } = await call<Evaluated>("script.evaluate", {
				expression,
				target: { context },
				awaitPromise: true,
			});
			if (exceptionDetails !== undefined) throw new Error(exceptionDetails.text);
			return result.value;
		},
		resize: (width, height) => call("browsingContext.setViewport", { context, viewport: { width, height } }),
		screenshot: async () =>
			Buffer.from((await call<{ data: string }>("browsingContext.captureScreenshot", { context })).data, "base64"),
		errors: () => Promise.resolve(errors),
		close: program.kill,
	};
}

/**
 * Classic WebDriver reports no errors, so the page collects them. It misses those that occur before
 * it has loaded.
 */
const COLLECT_ERRORS = `if (window.testErrors === undefined) {
	window.testErrors = [];
	addEventListener("error", (event) => testErrors.push(event.message));
	addEventListener("unhandledrejection", (event) => testErrors.push(String(event.reason)));
}`;

async function webkit(place: Place, isAnimated: boolean): Promise<Driver> {
	const port = await place.port();
	mkdirSync(join(place.home, "gtk-3.0"));
	writeFileSync(join(place.home, "gtk-3.0", "settings.ini"), `[Settings]\ngtk-enable-animations=${isAnimated}\n`);
	// The display listens on an abstract socket only, which belongs to the host's network namespace,
	// so other rooms may use the same number.
	const script = `Xvfb -displayfd 1 -nolisten unix -screen 0 1400x1100x24 | { read display; DISPLAY=:$display exec WebKitWebDriver --port=${port}; }`;
	const program = start(place, ["sh", "-c", script], {
		WEBKIT_DISABLE_COMPOSITING_MODE: "1",
		NO_AT_BRIDGE: "1",
		XDG_CONFIG_HOME: place.home,
		// A page in a test lives too briefly to repay the optimizers, or threads for garbage collection.
		...(!isFullSweep && { JSC_useOMGJIT: "false", JSC_useDFGJIT: "false", JSC_numberOfGCMarkers: "1" }),
	});
	const request = async <T>(path: string, body?: object): Promise<T> => {
		const options = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
		// The driver closes idle connections without notice, so none is used twice.
		const response = await fetch(`http://127.0.0.1:${port}/${path}`, { ...options, headers: { connection: "close" } });
		const { value } = (await response.json()) as { value: T };
		if (!response.ok) throw new Error(`${path}: ${JSON.stringify(value)}`);
		return value;
	};

	await program.ready(() => request("status"));
	const capabilities = { alwaysMatch: { timeouts: { script: TIMEOUT_MS } } };
	const { sessionId } = await request<{ sessionId: string }>("session", { capabilities });
	const call = <T>(path: string, body?: object): Promise<T> => request<T>(`session/${sessionId}/${path}`, body);
	const execute = <T>(source: string): Promise<T> => call<T>("execute/sync", { script: source, args: [] });
	const errors: string[] = [];
	const takeErrors = async (): Promise<string[]> => {
		errors.push(...(await execute<string[]>("return window.testErrors?.splice(0) ?? []")));
		return errors;
	};
	return {
		goto: async (url) => {
			await takeErrors();
			await call("url", { url });
			await execute(COLLECT_ERRORS);
		},
		evaluate: (expression) => execute(`return ${expression}`),
		resize: async (width, height) => {
			const toolbarHeight = await execute<number>("return outerHeight - innerHeight");
			await call("window/rect", { width, height: height + toolbarHeight });
		},
		screenshot: async () => Buffer.from(await call<string>("screenshot"), "base64"),
		errors: takeErrors,
		close: program.kill,
	};
}

/** Starts a program on the browser's host. */
function start(
	{ prefix: [file, ...args], home }: Place,
	command: readonly string[],
	variables: Readonly<Record<string, string>> = {},
) {
	const child = spawn(file, [...args, ...command], {
		stdio: ["ignore", "ignore", "pipe"],
		env: { ...process.env, HOME: home, ...variables },
	});
	let stderr = "";
	child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr = (stderr + text).slice(-2_000)));

	const ended = once(child, "exit");
	const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null;
	return {
		/** Repeats the attempt to connect until it succeeds. */
		ready: <T>(attempt: () => Promise<T>): Promise<T> =>
			until("the browser has started", attempt, TIMEOUT_MS, () => (hasEnded() ? `it has ended: ${stderr}` : undefined)),
		kill: async (): Promise<void> => {
			if (hasEnded()) return;
			for (const pid of descendants(child.pid!)) {
				try {
					process.kill(pid, "SIGKILL");
				} catch {
					// It has ended with its parent.
				}
			}
			await ended;
		},
	};
}
