// Reads /proc/PID/stat on Linux (see proc(5)) for job-control details that Node has no API for: any process's parent,
// group and session, its terminal's foreground group, and whether it is suspended or ignores SIGHUP.
import { readFileSync } from "node:fs";
import { attempt } from "../common/attempt.ts";

/** Reads a process's status from Linux's /proc. Returns undefined for an unknown process, and on other systems. */
export function processStat(pid: number | "self") {
	const text = attempt(() => readFileSync(`/proc/${pid}/stat`, "utf8"), undefined);
	if (text === undefined) return undefined;
	// The second field is the program's name in parentheses, and may itself contain spaces and parentheses. So `fields`
	// begins with the third.
	const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
	const [, parent, group, session, , foregroundGroup] = fields.map(Number);
	// fields[30] is `sigignore`, the bit mask of ignored signals. Its lowest bit stands for SIGHUP.
	return {
		parent: parent!,
		group,
		session,
		foregroundGroup,
		isStopped: fields[0] === "T",
		ignoresHangUp: Number(fields[30]) % 2 === 1,
	};
}
