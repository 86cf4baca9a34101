// Makes and restores backups as docs/running/backups.md says.
import { execFileSync } from "node:child_process";
import { readdirSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { CLI } from "./daemon-process.ts";

/** `home` is the user's home folder, which gets the backup. */
export function backUp(nodeFolder: string, home: string): void {
	run("backup", nodeFolder, home);
}

/** Deletes all of the node but its proofs, so that it falls back to the state of the backup. */
export function restoreBackup(nodeFolder: string, home: string): void {
	for (const name of readdirSync(nodeFolder)) {
		if (name !== "proofs") rmSync(join(nodeFolder, name), { recursive: true });
	}
	run("restore", nodeFolder, home);
}

function run(command: string, nodeFolder: string, home: string): void {
	const node = ["--data-dir", dirname(nodeFolder), "--node", basename(nodeFolder).replace("node-", "")];
	execFileSync(process.execPath, [CLI, command, join(home, "BACKUP"), ...node], { stdio: "pipe" });
}
