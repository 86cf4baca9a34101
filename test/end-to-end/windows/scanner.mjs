// Runs on Windows: scanner.mjs FOLDER SECONDS: imitates a virus scanner. It opens each file in the
// folder exclusively for a moment, so that no other program can open, rename or delete it
// meanwhile. Prints how many times it opened a file.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const ffi = process.getBuiltinModule("node:ffi");
const kernel = new ffi.DynamicLibrary("kernel32.dll");
const open = kernel.getFunction("CreateFileW", {
	return: "u64",
	arguments: ["pointer", "u32", "u32", "u64", "u32", "u32", "u64"],
});
const close = kernel.getFunction("CloseHandle", { return: "i32", arguments: ["u64"] });

const READ = 0x8000_0000;
const OPEN_EXISTING = 3;
const NONE = 0xffff_ffff_ffff_ffffn;
const HOLD_MS = 150;

const [folder, seconds] = process.argv.slice(2);
let held = 0;
for (const end = performance.now() + Number(seconds) * 1_000; performance.now() < end; await sleep(HOLD_MS / 3)) {
	const files = readdirSync(folder, { withFileTypes: true, recursive: true }).filter((entry) => entry.isFile());
	// A real scanner opens the lease after each heartbeat, and every write depends on that file.
	const lease = Math.random() < 0.3 ? files.find(({ name }) => name === "lock.lease") : undefined;
	const file = lease ?? files[Math.floor(Math.random() * files.length)];
	// SQLite's files are open all the time.
	if (file === undefined || file.name.includes("sqlite")) continue;
	const handle = open(
		ffi.getRawPointer(Buffer.from(`${join(file.parentPath, file.name)}\0`, "utf16le")),
		READ,
		0,
		0n,
		OPEN_EXISTING,
		0,
		0n,
	);
	if (handle === NONE) continue;
	held++;
	await sleep(HOLD_MS);
	close(handle);
}
process.stdout.write(`${held}\n`);
