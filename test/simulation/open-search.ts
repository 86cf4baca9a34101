// A shared search whose parts can be inspected, for tests and for the invariants that the simulator checks.
import type { SharedSearchDependencies, SharedSearchOptions } from "../../src/search/shared/events.ts";
import { createParts, type Parts } from "../../src/search/shared/parts.ts";
import type { SharedSearch } from "../../src/search/shared/shared-search.ts";

export type OpenSearch = SharedSearch & { readonly parts: Parts };

export function withParts(parts: Parts): OpenSearch {
	return Object.assign(parts.search, { parts });
}

export function openSearch(options: SharedSearchOptions, dependencies: SharedSearchDependencies): OpenSearch {
	return withParts(createParts(options, dependencies));
}
