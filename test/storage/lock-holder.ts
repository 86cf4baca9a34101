// Locks a folder, prints the result, drops its reference to the lock, and runs until it is killed.
import { lockFolder } from "../../src/storage/data-folder.ts";

try {
	await lockFolder(process.argv[2] ?? "");
	console.log("locked");
} catch (error) {
	console.log(`refused ${(error as Error).message}`);
}
process.stdin.resume();
