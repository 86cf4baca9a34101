// A core whose parts can be inspected, for the invariants that the simulator checks.
import { Core, type CoreParts } from "../../src/search/core/core.ts";

export class OpenCore extends Core {
	readonly node;
	readonly alone;
	readonly shared;

	constructor(parts: CoreParts) {
		super(parts);
		this.node = parts.node;
		this.alone = parts.alone ?? null;
		this.shared = parts.shared ?? null;
	}
}
