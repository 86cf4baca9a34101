// Starts the labelled counters at 0 for every label value that is known in advance. Prometheus' increase() and rate()
// need an earlier sample, so they would miss the event that creates a time series.
import { OTHER_KEY, ONLY_PEER_HAS_KEY, PEER_HAS_NO_KEY, TOO_MANY_LINKS } from "../../common/connection.ts";
import { HOST_PENALTIES } from "../../common/penalties.ts";
import { KINDS } from "../../protocol/messages/kinds.ts";
import type { NodeCounters } from "../../status/counters.ts";

/** The reasons of our own. Error codes of the system and of TLS cannot be listed. */
const REFUSALS = [
	"banned",
	"too many connections a second",
	TOO_MANY_LINKS,
	"too many links of one address",
	"too many links of one network",
	"too many HTTP connections",
	OTHER_KEY,
	PEER_HAS_NO_KEY,
	ONLY_PEER_HAS_KEY,
	"hung up in the handshake",
	"silent while others wait",
	"HTTP request",
	"TLS without a key",
];

export function withKnownLabels(counters: NodeCounters): NodeCounters {
	const types = zeros(Object.keys(KINDS));

	return {
		...counters,
		messages_received: { ...types, ...counters.messages_received },
		messages_sent: { ...types, ...counters.messages_sent },
		messages_dropped: { ...types, ...counters.messages_dropped },
		faults: { ...zeros(Object.keys(HOST_PENALTIES)), ...counters.faults },
		connections_refused: { ...zeros(REFUSALS), ...counters.connections_refused },
	};
}

function zeros(labels: readonly string[]): Record<string, number> {
	return Object.fromEntries(labels.map((label) => [label, 0]));
}
