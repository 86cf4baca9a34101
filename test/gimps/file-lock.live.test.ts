import { existsSync } from "node:fs";
import { readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { withFileLock } from "../../src/gimps/file-lock.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { until } from "../helpers/until.ts";

describe("the lock of a file", () => {
	let folder = "";
	const logged: string[] = [];
	const path = (): string => join(folder, "worktodo.txt");
	const lock = (): string => `${path()}.lck`;
	const locked = (options: { readonly signal?: AbortSignal } = {}): Promise<boolean> =>
		withFileLock(path(), { ...options, log: (line) => logged.push(line) }, () => existsSync(lock()));

	beforeEach(() => {
		folder = temporaryFolder();
		logged.length = 0;
	});

	it("exists only during the action, also if that fails", async () => {
		expect(await locked()).toBe(true);
		const failed = withFileLock(path(), { log: () => {} }, () => expect.fail("of the action"));
		await expect(failed).rejects.toThrow("of the action");
		expect(await readdir(folder)).toEqual([]);
	});

	it("waits for the lock of another program, and then continues", async () => {
		await writeFile(lock(), "");
		let isFree = false;
		const waiting = locked().then(() => expect(isFree).toBe(true));

		await new Promise((resolve) => setTimeout(resolve, 120));
		isFree = true;
		await rm(lock());
		await waiting;
	});

	it("reports what it waits for, and after some minutes what the user can do", async () => {
		vi.useFakeTimers({ toFake: ["performance"] });

		try {
			await writeFile(lock(), "4711");
			const waiting = locked();

			for (const [seconds, line] of [
				[3, `waiting for another program to delete ${lock()}`],
				[900, `delete it if no program is using ${path()}`],
			] as const) {
				vi.advanceTimersByTime(seconds * 1_000);
				await until("the wait is reported", () => logged.at(-1)?.includes(line));
			}
			expect(await readdir(folder)).toEqual(["worktodo.txt.lck"]);

			await rm(lock());
			expect(await waiting).toBe(true);
			expect(logged).toHaveLength(2);
		} finally {
			vi.useRealTimers();
		}
	});

	it("stops waiting when it is cancelled", async () => {
		await writeFile(lock(), "");
		const stop = new AbortController();
		const waiting = locked({ signal: stop.signal });
		stop.abort(new Error("enough"));
		await expect(waiting).rejects.toThrow("enough");
	});

	it("replaces a lock that a killed process of this program has left", async () => {
		await writeFile(lock(), "gimps-node 4711\n");
		await writeFile(`${lock()}.new`, "");
		expect(await locked()).toBe(true);
		expect(await readdir(folder)).toEqual([]);
	});

	it("fails if the folder does not exist", async () => {
		await expect(withFileLock(join(folder, "none", "file"), { log: () => {} }, () => 0)).rejects.toThrow("ENOENT");
	});
});
