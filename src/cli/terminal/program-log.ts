// In a cluster of users' programs, node 5002 listens on port 5102 behind the relay, and calls itself 5102. If it runs
// gimps-node, its log names a node that appears nowhere else. This file rewrites such log lines for people.
import { NODE_ID_FIELDS } from "../../daemon/logging/log-names.ts";
import { parseRecord } from "./log-sentences.ts";

/** The fields with the name that goes with a node's port. The cluster knows the node by its id alone. */
const NAME_FIELD = /_labels?$|_name$/;

export interface ProgramIds {
	/** Returns the id of the node whose program listens on this port; undefined if there is none. */
	readonly idOfPort: (port: number) => number | undefined;
	/** The id from which the relay sends rumours. It is not a node. */
	readonly injectorId: number;
}

/** Returns the line with the node's id in place of its port; null if it is about the relay. Other output is unchanged. */
export function withClusterIds(line: string, { idOfPort, injectorId }: ProgramIds): string | null {
	const record = parseRecord(line);
	const id = record === null ? undefined : idOfPort(record.node);
	if (record === null || id === undefined) return line;
	if (record["peer"] === injectorId) return null;

	const translate = (value: unknown): unknown => {
		if (Array.isArray(value)) return value.map(translate);
		return value === record.node ? id : value;
	};
	const fields = Object.entries(record)
		.filter(([name]) => !NAME_FIELD.test(name))
		.map(([name, value]) => [name, NODE_ID_FIELDS.has(name) || name === "forwarder" ? translate(value) : value]);
	return JSON.stringify({ ...Object.fromEntries(fields), node: id });
}
