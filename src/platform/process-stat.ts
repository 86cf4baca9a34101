// Reads /proc/PID/stat on Linux (see proc(5)) for job-control details that Node has no API for: any process's parent,
// group and session, its terminal's foreground group, its state and CPU time, and whether it ignores SIGHUP.
import { readFileSync } from "node:fs";
import { attempt } from "../common/attempt.ts";

const CLOCK_TICKS_PER_SECOND = 100;

/** Reads the status of a process or a thread. Returns undefined for an unknown one, and on other systems than Linux. */
export function processStat(pid: number | "self" | `${number}/task/${number}`) {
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
		state: fields[0]!,
		cpuSeconds: (Number(fields[11]) + Number(fields[12])) / CLOCK_TICKS_PER_SECOND,
		isStopped: fields[0] === "T",
		ignoresHangUp: Number(fields[30]) % 2 === 1,
	};
}
