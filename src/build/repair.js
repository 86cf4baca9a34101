// Finishes an interrupted build before a command runs in a clone. Installed packages don't contain this file. Like
// bin/runtime.js, it uses only syntax that Node 12 can parse.
import fs from "fs";

const ROOT = new URL("../../", import.meta.url);
const exists = (path) => fs.existsSync(new URL(path, ROOT));

/**
 * Completes the last build if it was interrupted. A failure is ignored, because the user's command may not need the
 * missing files.
 */
export async function finishInterruptedBuild() {
	if (!isInterrupted()) return;
	const { report } = await import("../../bin/runtime.js");
	report("the last build is incomplete, finishing it now");
	const { runBuilder } = await import("./clone.js");
	await runBuilder(["--repair"]);
}

/**
 * Whether a build was left unfinished. When build.ts starts, it writes a plan that lists the files of a complete build.
 */
function isInterrupted() {
	try {
		const { files, backgroundPid } = JSON.parse(fs.readFileSync(new URL("dist/.build-plan", ROOT), "utf8"));
		if (files.every(exists)) return false;
		fs.accessSync(new URL("dist", ROOT), fs.constants.W_OK);
		// A build that `npm start` is still running in the background needs no repair: nodes wait for the files they need.
		return !(backgroundPid && exists("dist/.building") && isRunning(backgroundPid));
	} catch {
		// There is nothing to repair if dist/.build-plan is missing, and no way to repair if dist/ is read-only.
		return false;
	}
}

function isRunning(pid) {
	try {
		return process.kill(pid, 0);
	} catch {
		return false;
	}
}
