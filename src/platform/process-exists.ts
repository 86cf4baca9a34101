// Tests whether a process is running on this machine, whoever owns it.

export function processExists(pid: number): boolean {
	try {
		// Signal 0 sends nothing: it only checks that the process exists and may be signalled.
		return pid > 0 && process.kill(pid, 0);
	} catch (error) {
		// EPERM means that the process belongs to another user.
		return (error as NodeJS.ErrnoException).code === "EPERM";
	}
}
