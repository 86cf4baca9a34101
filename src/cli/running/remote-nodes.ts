// Reads the states of nodes over HTTP, from a node or a dashboard, for `gimps-node status`. An unrelated program may be
// listening at the address, so responses are limited in size and checked.
import { attempt } from "../../common/attempt.ts";
import { excerpt } from "../../common/printable-name.ts";
import { fieldsOf, textOf } from "../../common/loose-json.ts";
import { CommandError } from "../../platform/shutdown.ts";
import type { Password } from "../../common/password.ts";

/**
 * The HTTP request timeout. It exceeds a dashboard's own timeout for an unresponsive node, so that the other nodes are
 * still shown.
 */
const ANSWER_TIMEOUT_MS = 8_000;
/** The size limit for a response. A node's state is about 10 KB. */
const MAX_ANSWER_BYTES = 16 * 1_048_576;
const MAX_NODES = 1_000;

/** The server is reachable, but the password is missing or was not accepted. */
export class PasswordError extends CommandError {}

/**
 * Fetches the state of the node at `root`, or of all nodes if `root` is a dashboard. `silent` lists those that did not
 * answer.
 */
export async function fetchStates(
	root: string,
	password: Password | null,
): Promise<{ states: unknown[]; silent: (number | string)[] }> {
	const single = await fetchJson(`${root}/state`, password);
	if (single !== null) return { states: [single], silent: [] };

	const list = (await fetchJson(`${root}/nodes`, password, true)) ?? [];
	const nodes = (list as readonly unknown[]).slice(0, MAX_NODES).map((node) => {
		const { id, url } = fieldsOf(node);
		return { id: typeof id === "number" ? id : null, url: excerpt(textOf(url)) };
	});
	const answers = await Promise.all(
		nodes.map(async ({ id }) => (id === null ? null : fetchJson(`${root}/${id}/state`, password))),
	);
	const states = answers.filter((state) => state !== null);
	if (states.length === 0) {
		throw new CommandError(`no node is responding at ${root}: start one on the dashboard, or restart the cluster`);
	}

	return { states, silent: nodes.flatMap(({ id, url }, index) => (answers[index] === null ? (id ?? url) : [])) };
}

/** Fetches a node's state or, with `isList`, a dashboard's node list. Returns null for an error status such as 404. */
async function fetchJson(url: string, password: Password | null, isList = false): Promise<object | null> {
	const { origin, port } = new URL(url);
	const remedy = "start a cluster, or a node with --http PORT, and pass its HTTP port with --http";
	const chunks: Uint8Array[] = [];
	let bytes = 0;
	try {
		// Following redirects is safe, because fetch() drops the Authorization header when it is redirected to another
		// origin.
		const response = await fetch(url, {
			headers: { ...password?.headers },
			signal: AbortSignal.timeout(ANSWER_TIMEOUT_MS),
		});
		if (response.status === 401 || response.status === 429) throw refusalOf(origin, response.status, password);
		if (!response.ok) return null;
		for await (const chunk of response.body ?? []) {
			if ((bytes += chunk.length) > MAX_ANSWER_BYTES) break;
			chunks.push(chunk);
		}
	} catch (error) {
		if (error instanceof PasswordError) throw error;
		const cause = error instanceof Error && error.cause instanceof Error ? error.cause.message : String(error);
		if (cause === "bad port") {
			throw new CommandError(
				`port ${port} is blocked here, as in browsers: choose another --http port for the node, or run gimps-node status in its folder without --http`,
			);
		}
		throw new CommandError(`no response from ${origin} (${cause}): ${remedy}`);
	}

	const value = attempt((): unknown => {
		const parsed: unknown = JSON.parse(Buffer.concat(chunks).toString());
		// Serialize the response only to reject one that is nested too deeply to print: stringify() then throws.
		JSON.stringify(parsed, null, 1);
		return parsed;
	}, null);
	// Recognize a node by the field `biggest_prime`, which even a node with only the base protocol reports.
	if (isList ? Array.isArray(value) : "biggest_prime" in fieldsOf(value)) return value as object;

	throw new CommandError(`another program is listening at ${origin}, not a node: ${remedy}`);
}

function refusalOf(origin: string, status: number, password: Password | null): PasswordError {
	if (status === 429) {
		return new PasswordError(`${origin} has received too many wrong passwords: try again in a few seconds`);
	}
	if (password !== null) {
		return new PasswordError(`${origin} rejected the password: use the one that it was started with`);
	}
	return new PasswordError(`${origin} requires a password: pass --http ${origin} --http-password-file FILE`);
}
