// A process that was suspended during a write still has its temporary file open when it wakes up. By
// then another host may hold the folder, and in a container its process often has the same id.
import {
	chmodSync,
	chownSync,
	statSync,
	closeSync,
	mkdirSync,
	mkdtempSync,
	openSync,
	readdirSync,
	readFileSync,
	rmSync,
	writeFileSync,
	writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { writeAtomically, writeAtomicallySync } from "../../src/platform/atomic-file.ts";
import { skipFor } from "../helpers/skip.ts";
import { addFence, removeFence } from "../../src/platform/write-fence.ts";

const ON_POSIX = skipFor(process.platform === "win32" ? "Windows has no file modes" : undefined);

function leasedFolder() {
	const folder = mkdtempSync(join(tmpdir(), "gimps-node-test-"));
	const leaseFile = join(folder, "lock.lease");
	writeFileSync(leaseFile, "first");
	addFence({ folder, leaseFile, token: "first" });
	onTestFinished(() => {
		removeFence(leaseFile);
		rmSync(folder, { recursive: true });
	});
	return { folder, path: join(folder, "save"), loseLease: () => writeFileSync(leaseFile, "second") };
}

describe.each([
	["writeAtomically", `.${process.pid}.tmp`, (path: string, text: string) => writeAtomically(path, [text])],
	["writeAtomicallySync", ".new", async (path: string, text: string) => writeAtomicallySync(path, text)],
])("%s", (_name, suffix, write) => {
	it("is safe from an earlier holder that has a temporary file of the same name open", async () => {
		const { path } = leasedFolder();
		const earlier = openSync(path + suffix, "w");
		await write(path, "the current state");
		writeSync(earlier, "outdated");
		closeSync(earlier);
		expect(readFileSync(path, "utf8")).toBe("the current state");
	});

	it.for([0o600, 0o640, 0o666, 0o755])("keeps the mode %i of the file that it replaces", ON_POSIX, async (mode) => {
		const { path } = leasedFolder();
		writeFileSync(path, "old");
		chmodSync(path, mode);
		await write(path, "new");
		expect(statSync(path).mode & 0o777).toBe(mode);
	});

	it("keeps the owner and the group", skipFor(process.getuid?.() === 0 ? undefined : "needs root"), async () => {
		const { path } = leasedFolder();
		writeFileSync(path, "old");
		chownSync(path, 61_000, 61_001);
		await write(path, "new");
		expect(statSync(path)).toMatchObject({ uid: 61_000, gid: 61_001 });
	});

	it("leaves no temporary file if the old one cannot be replaced", async () => {
		const { folder, path } = leasedFolder();
		mkdirSync(path);
		await expect(write(path, "new")).rejects.toThrow("rename");
		expect(readdirSync(folder).toSorted()).toEqual(["lock.lease", "save"]);
	});

	it("creates not even a temporary file in a folder that is lost", async () => {
		const { folder, path, loseLease } = leasedFolder();
		loseLease();
		await expect(write(path, "outdated")).rejects.toThrow("no longer belongs to this process");
		expect(readdirSync(folder)).toEqual(["lock.lease"]);
	});
});

it("a write that is under way when the folder is lost leaves the new holder's file alone", async () => {
	const { path, loseLease } = leasedFolder();
	function* pieces() {
		yield "out";
		loseLease();
		writeFileSync(path, "the current state");
		yield "dated";
	}
	await expect(writeAtomically(path, pieces(), `${path}.previous`)).rejects.toThrow("no longer belongs");
	expect(readFileSync(path, "utf8")).toBe("the current state");
});

it("a secret is private, even if it replaces a public file", ON_POSIX, () => {
	const { path } = leasedFolder();
	writeFileSync(path, "old");
	chmodSync(path, 0o666);
	writeAtomicallySync(path, "secret", { mode: 0o600 });
	expect(statSync(path).mode & 0o777).toBe(0o600);
});
