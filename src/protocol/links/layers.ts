// What every layer from the links upwards may use. Each picks the parts that it needs.
import type { Rules } from "../base/events.ts";
import type { Gossip } from "../base/gossip.ts";
import type { Claims } from "../claims.ts";
import type { Credit } from "../credit.ts";
import type { Directory } from "../directory.ts";
import type { Decide, Emit, NodeDependencies, NodeOptions } from "../events.ts";
import type { Keys } from "../keys.ts";
import type { Links } from "./links.ts";

export interface LowerLayers extends NodeDependencies, Rules {
	readonly options: NodeOptions;
	readonly directory: Directory;
	readonly keys: Keys;
	readonly gossip: Gossip;
	readonly credit: Credit;
	readonly claims: Claims;
	readonly links: Links;
	readonly emit: Emit;
	readonly decide: Decide;
}
