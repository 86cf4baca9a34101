// Alerts a node's owner to a prime: by a warning if the prime is new, and by running --on-prime. Only what this node
// has computed or verified counts, never the claim of a peer.
import { spawn } from "node:child_process";
import { isKnownMersenne } from "../../search/exponents.ts";
import type { EventBus, EventName } from "../logging/events.ts";

const PRIME_EVENTS: ReadonlySet<EventName> = new Set(["prime-proved", "prime-found", "prime-confirmed"]);

export function alertOnPrimes(events: EventBus, command: string | null): void {
	const alerted = new Set<number>();
	events.subscribe((name, fields) => {
		if (!PRIME_EVENTS.has(name)) return;

		const { exponent } = fields as { readonly exponent: number };
		const isNew = !isKnownMersenne(exponent);
		if (alerted.has(exponent) || (name === "prime-confirmed" && !isNew)) return;

		alerted.add(exponent);
		if (isNew) events.emit("new-prime", { exponent, hint: "see docs/hunting/results.md for what to do next" });
		runOnPrime(command, exponent, (reason) => events.emit("on-prime-failed", { exponent, reason }));
	});
}

/** Starts the command of --on-prime, if there is one, and does not wait for it. */
export function runOnPrime(command: string | null, exponent: number, onFailure: (reason: string) => void): void {
	if (command === null || command === "") return;

	const env = { ...process.env, GIMPS_EXPONENT: String(exponent), GIMPS_IS_NEW: String(!isKnownMersenne(exponent)) };
	try {
		// The command's output goes to stderr, because stdout carries the log or the results.
		const child = spawn(command, { shell: true, env, stdio: ["ignore", 2, 2], windowsHide: true });
		child.on("error", ({ message }) => onFailure(message));
		child.on("exit", (code, signal) => {
			if (code !== 0) onFailure(signal ?? `exit code ${code}`);
		});
		child.unref();
	} catch (error) {
		onFailure((error as Error).message);
	}
}
