// A core whose parts can be inspected, for the invariants that the simulator checks.
import { Core, type CoreParts } from "../../src/search/core/core.ts";
import type { Parts } from "../../src/search/shared/parts.ts";
import { withParts } from "./open-search.ts";

export class OpenCore extends Core {
	readonly node;
	readonly alone;
	readonly shared;

	constructor(parts: CoreParts) {
		super(parts);
		this.node = parts.node;
		this.alone = parts.alone ?? null;
		this.shared = parts.shared === undefined ? null : withParts(parts.shared as Parts);
	}
}
