// Computes the length of a message as a line without serializing it each time. Batches and leases
// that many nodes forward are measured only once.
import type { Head } from "../../src/search/payloads.ts";
import type { AnyMessage } from "../../src/protocol/messages/kinds.ts";

/** The lengths of batches and leases, which the simulated nodes share. */
const measured = new WeakMap<object, number>();

/** The length of the JSON with its newline. All characters are ASCII. */
export function lineLength(message: AnyMessage): number {
	switch (message.msg_type) {
		case "PING":
		case "PONG":
			return envelopeLength(message) + "null".length;
		case "LEASE":
		case "RESULT":
			return envelopeLength(message) + listLength(message.data, sharedLength);
		case "HAVE": {
			const { heads, ...rest } = message.data;
			return envelopeLength(message) + listLength(heads, headLength) + JSON.stringify({ heads: 0, ...rest }).length - 1;
		}
		default:
			return JSON.stringify(message).length + 1;
	}
}

/** The length of everything except the data. */
function envelopeLength({ msg_type, msg_id, msg_forwarder, msg_originator, ttl }: AnyMessage): number {
	const names = '{"msg_type":"","msg_id":,"msg_forwarder":,"msg_originator":,"ttl":,"data":}\n';
	return names.length + msg_type.length + digits(msg_id) + digits(msg_forwarder) + digits(msg_originator) + digits(ttl);
}

function listLength<Item>(items: readonly Item[], length: (item: Item) => number): number {
	let sum = "[]".length + Math.max(0, items.length - 1);
	for (const item of items) sum += length(item);
	return sum;
}

/** The length of the JSON of a batch or lease. */
export function sharedLength(item: object): number {
	let length = measured.get(item);
	if (length === undefined) measured.set(item, (length = JSON.stringify(item).length));
	return length;
}

function headLength([key, seq, hash]: Head): number {
	return '["",,""]'.length + key.length + digits(seq) + hash.length;
}

/** The number of digits of an integer from 0 up. */
function digits(value: number): number {
	let count = 1;
	for (let threshold = 10; value >= threshold; threshold *= 10) count++;
	return count;
}
