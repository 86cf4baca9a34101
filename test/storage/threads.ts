// The same database code runs with and without a thread. Starting a thread takes most of a test's time, so
// `npm test` runs only the variant without one.
import { describe } from "vitest";

export function describeWithAndWithoutThread(name: string, define: (hasThread: boolean) => void): void {
	describe(`${name}, without a thread`, () => define(false));
	describe(`${name}, in a thread`, { tags: "long" }, () => define(true));
}
