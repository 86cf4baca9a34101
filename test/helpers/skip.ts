// A single test skips itself with vitest's skip(condition, reason). That comes too late to prevent
// beforeAll() from running, and suites have no such function, so those pass these options instead.
import type { TestOptions } from "vitest";

declare module "vitest" {
	interface TaskMeta {
		skipReason?: string;
	}
}

export function skipIf(condition: boolean, reason: string | undefined): Pick<TestOptions, "skip" | "meta"> {
	return condition ? { skip: true, meta: { skipReason: reason ?? "" } } : {};
}

/** Skips if there is a reason to. */
export const skipFor = (reason: string | undefined) => skipIf(reason !== undefined, reason);
