// Remembers the latest occurrence of selected node events, such as a failed test. The warnings in `gimps-node status`
// and the answers to other commands use them to name a problem's cause. It subscribes to the same event bus as the log.
import type { WarningKind } from "../../engine/engine.ts";
import type { EventBus, EventName, NodeEvents } from "./events.ts";

const REMEMBERED = [
	"engine",
	"keeping-failed",
	"link-opened",
	"listening",
	"not-reachable",
	"outsider-refused",
	"own-id-met",
	"proof-failed",
	"range-apart",
	"range-settled",
	"resumed",
	"search-failed",
	"searching",
	"table-missed",
	"table-reached",
] as const satisfies readonly EventName[];
const REMEMBERED_NAMES: ReadonlySet<EventName> = new Set(REMEMBERED);

type RememberedName = (typeof REMEMBERED)[number];

/** A remembered event. `at` is its time from performance.now(). */
export type PastEvent<Name extends RememberedName> = {
	[Each in Name]: { readonly name: Each; readonly fields: NodeEvents[Each]; readonly at: number };
}[Name];

export class RecentEvents {
	readonly #latest = new Map<EventName, PastEvent<RememberedName>>();
	readonly #engineWarnings = new Map<WarningKind, PastEvent<"engine">>();

	constructor(events: EventBus) {
		events.subscribe((name, fields) => {
			if (!REMEMBERED_NAMES.has(name)) return;
			const event = { name, fields, at: performance.now() } as PastEvent<RememberedName>;
			this.#latest.set(name, event);
			if (event.name === "engine" && event.fields.kind !== undefined) {
				this.#engineWarnings.set(event.fields.kind, event);
			}
		});
	}

	/** The most recent event with one of these names. */
	latest<Name extends RememberedName>(...names: readonly Name[]): PastEvent<Name> | undefined {
		const events = names.flatMap((name) => this.#latest.get(name) ?? []);
		return events.toSorted((a, b) => b.at - a.at)[0] as PastEvent<Name> | undefined;
	}

	/** Returns the engine's most recent warning of this kind, even if other warnings have followed. */
	engineWarning(kind: WarningKind): PastEvent<"engine"> | undefined {
		return this.#engineWarnings.get(kind);
	}
}
