// The types of a node's components, which daemon.ts creates and passes to timers.ts and daemon-handle.ts.
import type { NodeConfig } from "../options/options.ts";
import type { OwnerControl } from "./commands/owner-control.ts";
import type { DaemonNode } from "./create-node.ts";
import type { HttpServers } from "./http-servers.ts";
import type { OwnStatus } from "./club/own-status.ts";
import type { UserOutput } from "../respond/user-output.ts";
import type { Club } from "./club/club.ts";
import type { Members } from "./club/member-list.ts";
import type { NodeView } from "../status/node-view.ts";
import type { Self } from "./peers/labels.ts";

export interface Parts {
	readonly config: NodeConfig;
	readonly self: Self;
	readonly node: DaemonNode;
	/** Obeys the owner's commands, such as `gimps-node pause`. */
	readonly control: OwnerControl;
	readonly httpServers: HttpServers;
	/** The output of the user's respond function; undefined if the node runs none. */
	readonly userOutput: UserOutput | undefined;
	readonly lifetime: Lifetime;
}

export interface Lifetime {
	readonly timers: NodeJS.Timeout[];
	/** Resolves when the shutdown is complete. Null until the node begins to stop. */
	stopping: Promise<void> | null;
}

/** What the node reports about itself and its club, to its dashboard and to other members. */
export interface Reports {
	readonly view: NodeView;
	readonly ownStatus: OwnStatus;
	readonly club: Club;
	readonly members: Members;
}
