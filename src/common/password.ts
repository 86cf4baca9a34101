// The password of the dashboard and the HTTP API. An empty one is an error, so that a secret which failed to arrive
// cannot leave the dashboard open.

/** The maximum password length, which fits into the headers of any server or proxy. */
const MAX_CHARACTERS = 1_000;

/**
 * A validated dashboard password. The text is in a private field, so that printing or logging a config does not show
 * it.
 */
export class Password {
	readonly #text: string;

	/** Trims the password, and throws if it is invalid. Error messages, such as "is empty", never quote the password. */
	constructor(text: string) {
		this.#text = text.trim().normalize();
		if (this.#text === "") throw new Error("is empty");
		if (/\p{Cc}/u.test(this.#text) || this.#text.length > MAX_CHARACTERS) {
			throw new Error(`is not one line of at most ${MAX_CHARACTERS} characters`);
		}
	}

	get text(): string {
		return this.#text;
	}

	/** The headers for a request with HTTP Basic authentication. */
	get headers(): Readonly<Record<string, string>> {
		const bytes = new TextEncoder().encode(`gimps:${this.#text}`);
		return { authorization: `Basic ${btoa(String.fromCharCode(...bytes))}` };
	}
}
