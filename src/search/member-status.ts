// What a member of a club says about itself: its range, and what it is doing. Like its name, this is
// a record of its journal, so it is signed, and still known after the member has gone. It is only
// for display. Nodes of earlier releases pass it on without reading it.
import { isCount } from "../common/json-values.ts";
import type { WireRecord } from "./record.ts";

/** Every record begins with an exponent. No journal has a result for this one. */
const STATUS_EXPONENT = 3;

const ACTIVITIES = ["working", "paused", "finished", "leaving"] as const;
/** job: it exits at the end of its range. relay: it has no workers. */
const ROLES = ["worker", "job", "relay"] as const;

export interface MemberStatus {
	readonly activity: (typeof ACTIVITIES)[number];
	readonly role: (typeof ROLES)[number];
	readonly from: number;
	readonly to: number | null;
}

export function statusToWire({ activity, role, from, to }: MemberStatus): WireRecord {
	return [STATUS_EXPONENT, "S", activity, role, from, to ?? 0];
}

/** The inverse of statusToWire(); undefined for any other record. */
export function statusIn([exponent, kind, first, second, from, to]: WireRecord): MemberStatus | undefined {
	if (exponent !== STATUS_EXPONENT || kind !== "S" || !isCount(from) || !isCount(to)) return undefined;
	const activity = ACTIVITIES.find((each) => each === first);
	const role = ROLES.find((each) => each === second);
	return activity && role && { activity, role, from, to: to === 0 ? null : to };
}
