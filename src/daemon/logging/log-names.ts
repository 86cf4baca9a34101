// Adds readable node names to log lines, for event-log.ts. A line with a public `key` gets the field `member`, and one
// with a node id gets `peer_name`, `originator_name` or `finder_name`. The names are learned from the node's events.
// Labels such as "5001 Cole", which `status` and the dashboard show too, are added as `peer_label`, `sent_to_labels`
// and so on.
import { dropOldest } from "../../common/drop-oldest.ts";
import { MAX_READABLE_ID, memberNames } from "../../common/member-names.ts";
import type { EventBus, EventName, NodeEvents } from "./events.ts";

export const NODE_ID_FIELDS: ReadonlySet<string> = new Set(["peer", "originator", "finder"]);
const MAX_REMEMBERED = 1_024;

export class LogNames {
	readonly #namesByKey = new Map<unknown, string>();
	readonly #keysById = new Map<unknown, string>();
	readonly #unnamed = memberNames();

	/** Returns the name fields to add to an event's log line. Call it for every event, so that it can learn the names. */
	fieldsFor(event: EventName, fields: object): Record<string, string> {
		const values = fields as Readonly<Record<string, unknown>>;
		if (event !== "member-named" && event !== "key-proved") return this.#namesIn(values);

		const { key, peer, member } = fields as NodeEvents["member-named"];
		if (peer !== null) this.#keysById.set(peer, key);
		if (event === "member-named") this.#namesByKey.set(key, member);
		for (const map of [this.#namesByKey, this.#keysById]) dropOldest(map, MAX_REMEMBERED);

		// "member-named" and "key-proved" lines need no names, since they themselves link an id to a key.
		return {};
	}

	#namesIn(values: Readonly<Record<string, unknown>>): Record<string, string> {
		const member = this.#namesByKey.get(values["key"]);
		const names: Record<string, string> = member === undefined ? {} : { member };
		for (const field of NODE_ID_FIELDS) {
			const key = this.#keysById.get(values[field]);
			if (key === undefined) continue;
			const fallback = Number(values[field]) > MAX_READABLE_ID ? this.#unnamed(key) : undefined;
			const name = this.#namesByKey.get(key) ?? fallback;
			if (name !== undefined) names[`${field}_name`] = name;
		}

		return names;
	}
}

const LABELLED_FIELDS = [...NODE_ID_FIELDS, "forwarder", "sent_to", "peers"];

/** The labels for the ids and the key in a log line. A label that only repeats its id or key is omitted. */
export function labelFields({ labels, nodeId, nodeName }: EventBus, fields: object): Record<string, string | string[]> {
	if (labels === undefined) return nodeName === null ? {} : { node_name: nodeName };

	const values = fields as Readonly<Record<string, unknown>>;
	const added: Record<string, string | string[]> = nodeId > MAX_READABLE_ID ? { node_label: labels.ofId(nodeId) } : {};
	for (const field of LABELLED_FIELDS) {
		const value = values[field];
		if (Array.isArray(value)) {
			const all = value.map((id: number) => labels.ofId(id));
			if (all.join() !== value.join()) added[`${field}_labels`] = all;
		} else if (typeof value === "number") {
			const label = labels.ofId(value);
			if (label !== String(value)) added[`${field}_label`] = label;
		}
	}

	const { key } = values;
	const owner = typeof key === "string" ? labels.ofKey(key) : undefined;
	return owner === undefined || owner.startsWith("key ") ? added : { ...added, key_label: owner };
}
