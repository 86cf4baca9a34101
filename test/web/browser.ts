// Starts a headless Chromium for tests. If it is not installed, the browser tests are skipped, and
// the reason is printed.
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { type Browser, type BrowserContextOptions, chromium, type Page } from "playwright-core";
import { KEEPS_V8_DEFAULTS, LATE_OPTIMIZER_FLAG } from "../teaching/quick-python.ts";

export const CHROMIUM = process.env["CHROMIUM"] ?? "/usr/bin/chromium";
/** Chromium without its user interface, if that build is installed. It starts and opens pages more cheaply. */
export const HEADLESS_SHELL = existsSync(`${CHROMIUM}-headless-shell`) ? `${CHROMIUM}-headless-shell` : CHROMIUM;

/** Generous, for busy machines. Only a failing test waits this long. */
const TIMEOUT_MS = Number(process.env["PATIENCE"] ?? 100_000);

/** Why the browser tests are skipped; undefined if they run. */
export const noBrowser = existsSync(CHROMIUM)
	? undefined
	: `${CHROMIUM} is not installed (set CHROMIUM to use another path)`;

/** A page in a test lives too briefly to repay V8's optimizers or its threads for garbage collection. */
const V8_FLAGS = [
	LATE_OPTIMIZER_FLAG,
	"--no-wasm-inlining",
	"--no-turbofan",
	"--single-threaded-gc",
	"--min-semi-space-size=16",
];

export function launch(executablePath: string = HEADLESS_SHELL, v8Flags: readonly string[] = []): Promise<Browser> {
	return chromium.launch({
		executablePath,
		timeout: TIMEOUT_MS,
		args: [
			"--headless",
			"--no-sandbox",
			"--disable-gpu",
			"--disable-quic",
			"--no-first-run",
			"--disable-background-networking",
			"--disable-component-update",
			"--disable-sync",
			`--js-flags=${[...(KEEPS_V8_DEFAULTS ? [] : V8_FLAGS), ...v8Flags].join(" ")}`,
		],
	});
}

export interface OpenedPage {
	readonly page: Page;
	/** Uncaught errors, violations of the content security policy, and requests to other origins. */
	readonly problems: string[];
}

export async function openPage(
	browser: Browser,
	url: string,
	options: BrowserContextOptions = {},
): Promise<OpenedPage> {
	const context = await browser.newContext({
		viewport: { width: 1280, height: 900 },
		reducedMotion: "reduce",
		...options,
	});
	context.setDefaultTimeout(TIMEOUT_MS);

	const page = await context.newPage();
	const problems: string[] = [];
	page.on("pageerror", (error) => problems.push(error.message));
	page.on("console", (message) => {
		if (message.text().includes("Content Security Policy")) problems.push(message.text());
	});
	page.on("request", (request) => {
		const { protocol, origin } = new URL(request.url());
		if (protocol !== "blob:" && origin !== new URL(url).origin) problems.push(`a request went to ${request.url()}`);
	});
	await page.goto(url);
	return { page, problems };
}

/**
 * Returns the accessibility violations that axe-core rates serious or critical. If `rules` is
 * given, only those are checked.
 */
export async function accessibilityViolations(page: Page, rules?: readonly string[]): Promise<string[]> {
	if (!(await page.evaluate(() => "axe" in globalThis))) {
		await page.evaluate(readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8"));
	}
	const found = await page.evaluate(async (runOnly) => {
		const { axe } = globalThis as unknown as {
			axe: {
				run(options: object): Promise<{ violations: { id: string; impact: string; nodes: { html: string }[] }[] }>;
			};
		};
		// By default, axe also describes every element that passes, which takes much of its time.
		const options = { resultTypes: ["violations"], selectors: false, ...(runOnly && { runOnly }) };
		return (await axe.run(options)).violations.map(({ id, impact, nodes }) => ({
			id,
			impact,
			html: nodes.map((node) => node.html).slice(0, 3),
		}));
	}, rules);
	return found
		.filter(({ impact }) => impact === "serious" || impact === "critical")
		.map(({ id, html }) => `${id}: ${html.join(" ")}`);
}
