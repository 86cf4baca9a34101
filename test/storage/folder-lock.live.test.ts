// The lock that allows only one process in a data folder.
import { rm, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { lockFolder } from "../../src/storage/data-folder.ts";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { isLong } from "../helpers/long.ts";
import { Child } from "./child.ts";

describe("the lock of a data folder", () => {
	let folder = "";
	const children: Child[] = [];
	const start = (): Child => {
		const child = new Child("lock-holder.ts", [folder]);
		children.push(child);
		return child;
	};

	beforeEach(() => {
		folder = temporaryFolder();
	});
	afterEach(async () => {
		await Promise.all(children.splice(0).map((child) => child.kill()));
	});

	it("excludes other owners, also in the same process, and can be acquired again", async () => {
		const lock = await lockFolder(folder);
		await expect(lockFolder(folder)).rejects.toThrow(`the data folder ${folder} is in use by process ${process.pid}`);
		expect(await start().line("refused")).toContain(`in use by process ${process.pid}`);

		lock.release();
		lock.release();
		const again = await lockFolder(folder);

		// A late release by the first owner changes nothing.
		lock.release();
		await expect(lockFolder(folder)).rejects.toThrow("in use");
		again.release();
	});

	it("ends when its process is killed, without any repair", async () => {
		for (let round = 0; round < (isLong ? 3 : 1); round++) {
			const child = start();
			await child.line("locked");

			const refused = openNodeDatabase({ folder, onReport: (line) => expect.unreachable(line) });
			await expect(refused).rejects.toMatchObject({
				code: "in-use",
				message: expect.stringContaining(`process ${child.pid}`),
			});

			await child.kill();
			(await lockFolder(folder)).release();
		}
	});

	it("is acquired by only one of many processes that try at the same time", async () => {
		const all = Array.from({ length: isLong ? 6 : 3 }, start);
		await Promise.all(all.map((child) => Promise.race([child.line("locked"), child.line("refused")])));
		expect(all.filter((child) => child.lines.includes("locked"))).toHaveLength(1);
	});

	it("names the host if the owner runs on another machine", async () => {
		const lock = await lockFolder(folder);
		await writeFile(join(folder, "lock.pid"), `1 not-${hostname()}\n`);
		await expect(lockFolder(folder)).rejects.toThrow(`in use by process 1 on not-${hostname()}`);

		await rm(join(folder, "lock.pid"));
		await expect(lockFolder(folder)).rejects.toThrow("in use by process (unknown)");
		lock.release();
	});

	it("cannot be acquired if the folder cannot be created", async () => {
		await writeFile(join(folder, "a file"), "");
		const unusable = [join(folder, "a file"), join(folder, "a file", "below")];
		if (process.platform === "linux") unusable.push("/proc/nope", "/proc/nope/below", "/proc");
		for (const path of unusable) {
			await expect(
				openNodeDatabase({ folder: path, onReport: (line) => expect.unreachable(line) }),
				path,
			).rejects.toMatchObject({
				name: "StorageError",
				code: "unusable",
				message: expect.stringMatching(/^cannot (use|lock) the data folder: [^\n]+$/),
			});
		}
	});
});
