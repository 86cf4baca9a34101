// Gives each test a TestBed of its own, so that tests which mostly wait can run concurrently.
import { test as baseTest } from "vitest";
import { TestBed } from "./test-bed.ts";

export const test = baseTest.extend<{ bed: TestBed }>({
	// oxlint-disable-next-line no-empty-pattern -- vitest reads a fixture's dependencies from this pattern
	bed: async ({}, use) => {
		const bed = new TestBed();
		await use(bed);
		await bed.close();
	},
});
