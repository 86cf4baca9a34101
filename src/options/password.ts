// The option for the password of the dashboard and the HTTP API. The password comes from a file or a variable, and
// never from the command line, which all users of a machine can see.
import { isLoopback } from "../common/address.ts";
import { Password } from "../common/password.ts";
import { explainArgumentError } from "../platform/file-error.ts";
import { ContentError, parser, path, readTextFile } from "./values.ts";

export const PASSWORD_VARIABLE = "GIMPS_NODE_HTTP_PASSWORD";

export const PASSWORD_OPTION = {
	help: `file with the password for the dashboard and the API; or set ${PASSWORD_VARIABLE}`,
	read: parser("string | URL", (given) => passwordIn(path(given))),
	secret: { variable: PASSWORD_VARIABLE, read: (text: string) => new Password(text) },
};

export const OPEN_DASHBOARD_HINT =
	"anyone who can reach it can control the nodes; put a password in a file and pass --http-password-file FILE, or accept this with --http-no-password";

interface HttpAccess {
	readonly http: number | null;
	readonly "http-host": string;
	readonly "http-password-file": Password | null;
	readonly "http-no-password": boolean;
}

/** Whether other machines can control the dashboard without a password, and the user has not accepted that. */
export function isDashboardOpen(config: HttpAccess): boolean {
	const isReachable = config.http !== null && !isLoopback(config["http-host"]);
	return isReachable && config["http-password-file"] === null && !config["http-no-password"];
}

export function warnIfDashboardIsOpen(config: HttpAccess, warn: (line: string) => void): void {
	if (isDashboardOpen(config)) warn(`the dashboard has no password: ${OPEN_DASHBOARD_HINT}`);
}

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
		throw new Error(`must be a file with a password (${explainArgumentError(error, file)})`, { cause: error });
	}
}
