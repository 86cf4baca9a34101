// Penalises protocol violations ("faults"). common/penalties.ts has the points of each. Too many points close the link,
// and ban the host if it is the offender.
import { reachOf } from "../../common/address.ts";
import { dropOldest } from "../../common/drop-oldest.ts";
import { HOST_PENALTIES } from "../../common/penalties.ts";
import { type Emit, event } from "../events.ts";
import { BAN_MS, BAN_POINTS, PENALTY_HALF_LIFE_MS, MAX_OFFENDERS } from "../limits.ts";
import type { Fault } from "../messages/parse.ts";
import type { CloseReason } from "./close-reasons.ts";
import { NOT_A_NODE, WEB_SERVER } from "./diagnosis.ts";
import type { Links } from "./links.ts";
import type { PeerLink } from "./peer-link.ts";

export class Penalties {
	readonly #scores = new PenaltyScores();
	readonly #links: Links;
	readonly #emit: Emit;

	constructor(links: Links, emit: Emit) {
		this.#links = links;
		this.#emit = emit;
	}

	/** Reports a fault and adds its points. `isHttp` says that the invalid line was HTTP. */
	penalise(now: number, link: PeerLink | undefined, fault: Fault, isHttp = false): void {
		if (link?.isOpen !== true) return;

		const { address, direction, host } = link.opened;
		this.#emit({ type: "fault", link: link.opened.link, peer: link.peer, fault });

		// This node dialled something that is not a node, such as a web server. The host is not penalised for that.
		if (link.peer === null && direction === "dialled" && link.path === "tcp") {
			const reason: CloseReason = fault.hint === undefined ? "no node there" : `no node there: ${fault.hint}`;
			return this.#links.close(now, link, reason, isHttp ? WEB_SERVER : NOT_A_NODE);
		}

		if (link.faults++ === 0) this.#emit(event("first-fault", { peer: link.peer, address, ...fault }));

		const offender = this.#offenderFor(link);
		const hasTooManyPoints = this.#scores.add(now, offender, fault.code);
		if (hasTooManyPoints) this.#links.drop(now, link, "too many faults");
		if (!hasTooManyPoints || offender !== host) return;

		this.#emit({ type: "ban", host, forMs: BAN_MS });
		this.#emit(event("banned", { host, minutes: BAN_MS / 60_000 }));
	}

	/**
	 * Returns who is charged with the link's penalty points. They normally go to the host. They go to the node if many
	 * nodes may share the host (this machine, a private address, a relay, a room's router, or a host of a private
	 * network). They go only to the link if its peer is unknown, or if a peer supplied the dialled address, since that
	 * peer could otherwise get an innocent host banned.
	 */
	#offenderFor({ peer, opened }: PeerLink): string {
		const isLearned = opened.direction === "dialled" && this.#links.addressBook.learnedFrom(opened.address) !== null;
		if (peer === null || isLearned) return `link ${opened.link}`;
		const isRoomsRouter =
			opened.isInRoom === true &&
			this.#links.all().some((other) => other.opened.host === opened.host && other.peer !== peer);
		const isNearby = opened.loopback || reachOf(opened.host) === "private";
		const isHostShared = isNearby || opened.isRelayed === true || opened.isMember === true || isRoomsRouter;
		return isHostShared ? `node ${peer}` : opened.host;
	}
}

/** The penalty points of each offender (a host, a node or a link). They decay exponentially. */
export class PenaltyScores {
	readonly #scores = new Map<string, { points: number; at: number }>();

	/**
	 * Adds the points of a violation. Returns whether the offender has reached BAN_POINTS, after which its points start
	 * from 0.
	 */
	add(now: number, offender: string, code: Fault["code"]): boolean {
		const points = this.points(now, offender) + HOST_PENALTIES[code];
		this.#scores.delete(offender);
		if (points >= BAN_POINTS) return true;

		this.#scores.set(offender, { points, at: now });
		dropOldest(this.#scores, MAX_OFFENDERS);
		return false;
	}

	points(now: number, offender: string): number {
		const score = this.#scores.get(offender);
		return score === undefined ? 0 : score.points * 0.5 ** ((now - score.at) / PENALTY_HALF_LIFE_MS);
	}
}
