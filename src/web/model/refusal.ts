// Finds out why the dashboard's server has refused a request, in words for the user.
import { attempt } from "../../common/attempt.ts";
import { fieldsOf, textOf } from "../../common/loose-json.ts";
import { serverUrl } from "../common/server-url.ts";

const MAX_REASON_LENGTH = 1_000;
export const PASSWORD_REFUSED = "the password has changed: reload the page to enter the new one";

/**
 * Extracts the reason from an error response. Our servers give their reason in JSON or as plain text. A proxy's error
 * page is ignored.
 */
export async function reasonOf(response: Response): Promise<string> {
	if (response.status === 401) return PASSWORD_REFUSED;
	const body = await response.text().catch(() => "");
	const isPlain = response.headers.get("content-type")?.startsWith("text/plain") === true;
	const reason = isPlain ? body.trim() : attempt(() => fieldsOf(JSON.parse(body))["error"], "");
	return textOf(reason, MAX_REASON_LENGTH) || `the server answered ${response.status}`;
}

/**
 * Returns why the event stream is refused, or "" if it is not. The page repeats the request itself, because that makes
 * the browser prompt for a new password, which it does not do for a worker's request.
 */
export async function whyStreamIsRefused(): Promise<string> {
	const response = await fetch(serverUrl("nodes/events")).catch(() => null);
	if (response?.ok === false) return reasonOf(response);
	void response?.body?.cancel();
	return "";
}
