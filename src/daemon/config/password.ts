// The option for the password of the dashboard and the HTTP API. The password comes from a file or a
// variable, and never from the command line, which all users of a machine can see.
import { Password } from "../../common/password.ts";
import { explainFileError } from "../../platform/file-error.ts";
import { ContentError, parser, path, readTextFile } from "./values.ts";

export const PASSWORD_VARIABLE = "GIMPS_NODE_HTTP_PASSWORD";

export const PASSWORD_OPTION = {
	help: `file with the password that the dashboard and the HTTP API require; or set ${PASSWORD_VARIABLE} to the password`,
	read: parser("string | URL", (given) => passwordIn(path(given))),
	secret: { variable: PASSWORD_VARIABLE, read: (text: string) => new Password(text) },
};

function passwordIn(file: string): Password {
	const text = readPasswordFile(file);
	try {
		return new Password(text);
	} catch (error) {
		throw new ContentError(`${file} ${(error as Error).message}: put a password in it`, { cause: error });
	}
}

function readPasswordFile(file: string): string {
	try {
		return readTextFile(file);
	} catch (error) {
		throw new Error(`must be a file with a password (${explainFileError(error, file)})`, { cause: error });
	}
}
