import { beforeAll, vi } from "vitest";

/**
 * Disables the engine's forced garbage collections for one test file. They only limit the peak memory at large
 * exponents, and with the large heap of a vitest worker they take longer than the squarings.
 */
export function disableForcedCollections(): void {
	beforeAll(() => {
		vi.stubGlobal("gc", () => {});
		return () => {
			vi.unstubAllGlobals();
		};
	});
}
