// The parts of a running node from which its state is collected.
import type { Alerts } from "../../control/alerts.ts";
import type { Core } from "../../search/core/core.ts";
import type { Input, Output } from "../../search/core/events.ts";
import type { Peer } from "../../peer/peer.ts";
import type { NodeDatabase } from "../../storage/node-database.ts";
import type { Membership } from "../club/membership.ts";
import type { Computation } from "../compute/computation.ts";
import type { EventRecorder } from "../logging/event-recorder.ts";
import type { RecentEvents } from "../logging/recent-events.ts";
import type { PeerObservers } from "../peers/observers.ts";
import type { OwnResults } from "./own-results.ts";

export interface Sources {
	readonly now: () => number;
	readonly core: Core;
	readonly peer: Peer<Input, Output>;
	readonly database: NodeDatabase;
	readonly recorder: EventRecorder;
	readonly recent: RecentEvents;
	readonly observers: PeerObservers;
	readonly computation: Computation;
	readonly membership: Membership;
	readonly ownResults: OwnResults;
	readonly alerts: Alerts;
	readonly pauseReason: () => string | null;
	readonly exitWaitsFor: () => string | null;
}
