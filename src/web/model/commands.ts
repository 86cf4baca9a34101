// Lets a component send commands to a node or to its cluster, such as 5001/sleep or
// cluster/kill/5001, and show why a command failed.
import { useState } from "preact/hooks";
import { type Fields, fieldsOf, textOf } from "../../common/loose-json.ts";
import { network } from "./network.ts";

/** Resolves with the server's response, or with null if the command failed. */
export type SendCommand = (path: string) => Promise<Fields | null>;

/** `error` says why the latest command failed, and is null if it succeeded. */
export function useCommands() {
	const [error, setError] = useState<string | null>(null);
	const send: SendCommand = async (path) => {
		const response = await network.post(path).catch(() => null);
		const fields = fieldsOf(await response?.json().catch(() => null));
		if (response === null) setError("the server is not responding");
		else setError(response.ok ? null : textOf(fields["error"], 1_000) || `the server answered ${response.status}`);
		return response?.ok === true ? fields : null;
	};
	return { send, error, setError };
}
