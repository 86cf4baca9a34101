// npm runs this after it has installed the package. On an old Node it fetches a newer one now,
// because an administrator who installs the program for all users can write to its folder, while
// the users themselves usually cannot.
import { writeFileSync } from "node:fs";
import { currentNode } from "./runtime.js";

try {
	currentNode(announce);
} catch {
	// The first start tries again, and prints the reason if that fails too.
}

/**
 * npm hides the output of install scripts, so this writes to the terminal itself if there is one.
 */
function announce(line) {
	const text = `gimps-node: ${line}\n`;
	try {
		writeFileSync(process.platform === "win32" ? String.raw`\\.\CON` : "/dev/tty", text, { flag: "r+" });
	} catch {
		process.stderr.write(text);
	}
}
