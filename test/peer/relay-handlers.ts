// The handlers of a peer that only relays messages: it does not search, test primes or check signatures.
import { ignore, type OtherHandlers } from "../../src/peer/driver.ts";
import type { NodeOutput } from "../../src/protocol/events.ts";

export const RELAY_HANDLERS: OtherHandlers<NodeOutput> = {
	search: ignore,
	"stop-search": ignore,
	check: ignore,
	verify: ignore,
	linked: ignore,
	unlinked: ignore,
	"shared-message": ignore,
};
