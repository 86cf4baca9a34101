// Lets a component send commands to a node or to its cluster, such as 5001/sleep or cluster/kill/5001, and show why a
// command failed.
import { useEffect, useState } from "preact/hooks";
import { type Fields, fieldsOf } from "../../common/loose-json.ts";
import { network } from "./network.ts";
import { reasonOf } from "./refusal.ts";

/**
 * Posts a command to a node or its cluster. Resolves with the server's response, or with null if the command failed.
 */
export type SendCommand = (path: string) => Promise<Fields | null>;

/**
 * A hook for sending commands to a node or its cluster. `error` says why the latest command failed, and is null if it
 * succeeded, or if the server or a node has since come or gone.
 */
export function useCommands() {
	const [error, setError] = useState<string | null>(null);
	const conditions = network.nodes.map((node) => network.conditionOf(node)).join();
	useEffect(() => setError(null), [network.isServerLost, conditions]);

	const send: SendCommand = async (path) => {
		const response = await network.post(path).catch(() => null);
		if (response?.ok !== true) {
			setError(response === null ? "the server is not responding" : await reasonOf(response));
			return null;
		}
		const fields = fieldsOf(await response.json().catch(() => null));
		setError(null);
		return fields;
	};
	return { send, error, setError };
}
