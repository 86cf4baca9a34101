// Files that another program has locked for a moment, as happens on Windows.
// `npm run verify -- windows` tests this there with real files.
import { describe, expect, it } from "vitest";
import { withRetries, withRetriesSync } from "../../src/platform/locked-files.ts";

/** Returns a function that fails with these errors, one at each call, before it succeeds. */
function failingWith(...codes: string[]): (name: string) => string {
	return (name) => {
		const code = codes.shift();
		if (code === undefined) return name;
		throw Object.assign(new Error(code), { code });
	};
}

describe("a file that another program has locked", () => {
	it("is tried again until it is unlocked", async () => {
		expect(withRetriesSync(failingWith("EBUSY", "EPERM", "EACCES"))("save")).toBe("save");
		const action = failingWith("EBUSY", "EPERM", "EACCES");
		expect(await withRetries((name: string) => Promise.resolve().then(() => action(name)))("save")).toBe("save");
	});

	it("causes an error if it stays locked", () => {
		const alwaysLocked = withRetriesSync(() => failingWith("EBUSY")("save"));
		expect(() => alwaysLocked()).toThrow("EBUSY");
	});

	it("is not tried again after other errors", async () => {
		expect(() => withRetriesSync(failingWith("ENOENT"))("save")).toThrow("ENOENT");
		const action = failingWith("ENOSPC");
		await expect(withRetries((name: string) => Promise.resolve().then(() => action(name)))("save")).rejects.toThrow(
			"ENOSPC",
		);
	});
});
