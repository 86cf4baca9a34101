// The password of the page and the HTTP API. It comes from a file or a variable, and never from the
// command line, which all users of a machine can see. An empty one is an error, so that a secret
// which failed to arrive cannot leave the page open.
import { explainFileError } from "../../platform/file-error.ts";
import { parser, path, readTextFile } from "./values.ts";

export const PASSWORD_VARIABLE = "GIMPS_NODE_HTTP_PASSWORD";
/** Fits into the headers of any server and proxy. */
const MAX_CHARACTERS = 1_000;

/** The text is in a private field, so that printing or logging a config does not show it. */
export class Password {
	readonly #text: string;

	/** Surrounding white space does not count. The error for a bad text does not quote it. */
	constructor(text: string) {
		this.#text = text.trim().normalize();
		if (this.#text === "") throw new Error("must hold a password (it is empty)");
		if (/\p{Cc}/u.test(this.#text) || this.#text.length > MAX_CHARACTERS) {
			throw new Error(`must hold a password of one line, with at most ${MAX_CHARACTERS} characters`);
		}
	}

	get text(): string {
		return this.#text;
	}

	/** For a request with HTTP Basic authentication. */
	get headers(): Readonly<Record<string, string>> {
		return { authorization: `Basic ${Buffer.from(`gimps:${this.#text}`).toString("base64")}` };
	}
}

export const PASSWORD_OPTION = {
	help: `file with the password that the page and the HTTP API require; or set ${PASSWORD_VARIABLE} to the password`,
	read: parser("string | URL", (given) => new Password(readPasswordFile(path(given)))),
	secret: { variable: PASSWORD_VARIABLE, read: (text: string) => new Password(text) },
};

function readPasswordFile(file: string): string {
	try {
		return readTextFile(file);
	} catch (error) {
		throw new Error(`must be a file with a password (${explainFileError(error, file)})`, { cause: error });
	}
}
