// What a test does with a page, in the same way in every engine. Elements are named by a CSS
// selector and, optionally, by text that they contain. Every action first waits until such an
// element is rendered; if none appears, the error quotes the page.
import { writeFileSync } from "node:fs";
import { until } from "../../helpers/until.ts";
import type { Driver } from "./drivers.ts";

type Text = string | RegExp;

export class Tab {
	readonly #driver: Driver;

	constructor(driver: Driver) {
		this.#driver = driver;
	}

	/** Loads the page, also if only the fragment of the URL differs from the present one. */
	async goto(url: string): Promise<void> {
		await this.#driver.goto("about:blank");
		await this.#driver.goto(url);
	}

	/**
	 * Evaluates an expression in the page, and awaits it. Its value must survive JSON; undefined
	 * becomes null.
	 */
	async evaluate<T>(expression: string): Promise<T> {
		return JSON.parse(await this.#driver.evaluate(`(async () => JSON.stringify((await (${expression})) ?? null))()`));
	}

	/** Waits for the element, and returns its text. */
	waitFor(selector: string, text?: Text): Promise<string> {
		return this.#with(selector, text, "return element.innerText ?? element.textContent");
	}

	async click(selector: string, text?: Text): Promise<void> {
		const click = `element.dispatchEvent(new MouseEvent("click", { bubbles: true, cancelable: true }))`;
		await this.#with(`:is(${selector}):not(:disabled)`, text, click);
	}

	/** Sets the value of an input, a textarea or a select. */
	async fill(selector: string, value: string): Promise<void> {
		const notify = `for (const type of ["input", "change"]) element.dispatchEvent(new Event(type, { bubbles: true }))`;
		await this.#with(selector, undefined, `element.value = ${JSON.stringify(value)}; ${notify}`);
	}

	/** Whether the whole element is visible without scrolling. */
	isOnFirstScreen(selector: string, text?: Text): Promise<boolean> {
		const isInside = "box.bottom + scrollY <= innerHeight && box.left >= 0 && box.right <= innerWidth";
		return this.#with(selector, text, `const box = element.getBoundingClientRect(); return ${isInside}`);
	}

	/** Sets the size of the viewport. WebKitGTK's window is never narrower than about 450 pixels. */
	async resize(width: number, height: number): Promise<void> {
		await this.#driver.resize(width, height);
	}

	async screenshot(file: string): Promise<void> {
		writeFileSync(file, await this.#driver.screenshot());
	}

	/** The uncaught errors of all pages that this tab has shown. */
	errors(): Promise<string[]> {
		return this.#driver.errors();
	}

	/** Ends the browser. Can be called repeatedly. */
	async close(): Promise<void> {
		await this.#driver.close();
	}

	/** Waits for the element, and runs statements in the page in which it is called `element`. */
	async #with<T>(selector: string, text: Text = "", statements: string): Promise<T> {
		const hasText =
			typeof text === "string" ? `content.includes(${JSON.stringify(text)})` : `${String(text)}.test(content)`;
		// The page itself waits for up to a second, which costs far less than a round trip for each
		// look.
		const attempt = `(async () => {
			for (let look = 0; look < 10; look++) {
				for (const element of document.querySelectorAll(${JSON.stringify(selector)})) {
					const content = element.innerText ?? element.textContent;
					if (element.getClientRects().length > 0 && ${hasText}) return { value: (() => { ${statements} })() };
				}
				await new Promise((resolve) => setTimeout(resolve, 100));
			}
			return { shown: document.body.innerText.slice(0, 1500) };
		})()`;
		const { value } = await until(`the page has ${selector} ${String(text)}`, async () => {
			const result = await this.evaluate<{ value: T; shown?: string }>(attempt);
			if (result.shown !== undefined) throw new Error(`it shows:\n${result.shown}`);
			return result;
		});
		return value;
	}
}
