// Alerts a node's owner to a prime: by a warning if the prime is new, and by running --on-prime. Only what this node
// has computed or verified counts, never the claim of a peer.
import { isKnownMersenne } from "../../search/exponents.ts";
import type { EventBus, EventName } from "../logging/events.ts";

const PRIME_EVENTS: ReadonlySet<EventName> = new Set(["prime-proved", "prime-found", "prime-confirmed"]);

export function alertOnPrimes(events: EventBus, runOnPrime: (exponent: number) => void): void {
	const alerted = new Set<number>();
	events.subscribe((name, fields) => {
		if (!PRIME_EVENTS.has(name)) return;

		const { exponent } = fields as { readonly exponent: number };
		const isNew = !isKnownMersenne(exponent);
		if (alerted.has(exponent) || (name === "prime-confirmed" && !isNew)) return;

		alerted.add(exponent);
		if (isNew) events.emit("new-prime", { exponent, hint: "see docs/hunting/results.md for what to do next" });
		runOnPrime(exponent);
	});
}
