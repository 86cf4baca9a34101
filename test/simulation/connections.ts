// The simulated connections of src/simulation, with further failures: processes that end, and
// broken connections, which one end or both may notice.
import { type End, type Host, Connections as PlainConnections } from "../../src/simulation/connections.ts";
import { SignatureCache } from "./simulated-crypto.ts";

export type { Host } from "../../src/simulation/connections.ts";

export class Connections extends PlainConnections {
	/** The checked signatures of this network, shared by all nodes. */
	readonly signatureCache = new SignatureCache();

	/** Whether the node makes false statements. */
	isLiar(port: number): boolean {
		const host = this.hostAt(port);
		return host !== undefined && "isLiar" in host && host.isLiar === true;
	}

	/**
	 * A process has ended. Its connections break, and the other ends notice at once or not at all.
	 */
	drop(host: Host, isNoticed: boolean): void {
		for (const end of this.ends.values()) {
			if (end.host === host && end.open) this.#break(end, false, isNoticed);
		}
	}

	/** Breaks one connection. Sometimes only one end notices. */
	breakOne(): void {
		const open = [...this.ends.values()].filter((end) => end.open && end.other.open);
		if (open.length === 0) return;
		this.#break(this.random.pick(open), true, this.random.happens(0.7));
	}

	/** Breaks each connection with this probability. Sometimes only one end notices. */
	breakSome(probability: number): void {
		for (const end of this.ends.values()) {
			if (end.isDialler && end.open && end.other.open && this.random.happens(probability)) {
				this.#break(end, true, this.random.happens(0.7));
			}
		}
	}

	/** The number of connections between each pair of nodes that are open at both ends. */
	pairs(): Map<string, number> {
		const pairs = new Map<string, number>();
		for (const end of this.ends.values()) {
			if (!end.isDialler || !(end.open && end.other.open)) continue;
			const name = [end.host.port, end.other.host.port].sort((a, b) => a - b).join("-");
			pairs.set(name, (pairs.get(name) ?? 0) + 1);
		}
		return pairs;
	}

	#break(end: End, isNoticedHere: boolean, isNoticedThere: boolean): void {
		for (const [side, isNoticed] of [
			[end, isNoticedHere],
			[end.other, isNoticedThere],
		] as const) {
			if (!isNoticed && side !== end) continue;
			if (!side.open) continue;
			this.shut(side);
			side.incoming.length = 0;
			if (isNoticed) {
				this.clock.after(
					this.random.between(0, this.maxDelayMs),
					() => side.isAlive && side.host.closed(side.link, "broken"),
				);
			}
		}
	}
}
