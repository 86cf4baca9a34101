// Runs a command of the owner, such as --on-warning, in the system's shell.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { atExit } from "../platform/at-exit.ts";
import { stderrForProgram } from "../platform/messages.ts";
import { signalGroup } from "../platform/process-group.ts";

interface Launch {
	readonly variables: Readonly<Record<string, string>>;
	readonly cwd: string | undefined;
	/** After this time, or when this process exits, the command's process group is killed. Without it, it may live on. */
	readonly timeoutMs: number | undefined;
}

/** Resolves with how the command has ended, such as "exit code 0". Rejects if it cannot be started. */
export async function runInShell(command: string, { variables, cwd, timeoutMs }: Launch): Promise<string> {
	// The command's output goes to stderr, because stdout carries the log or the results.
	const output = stderrForProgram();
	const child = spawn(command, {
		shell: true,
		cwd,
		env: { ...process.env, ...variables },
		stdio: ["ignore", output, output],
		detached: timeoutMs !== undefined && process.platform !== "win32",
		windowsHide: true,
	});
	if (output !== 2) output.destroy();
	child.unref();

	let timeout: string | undefined;
	if (timeoutMs !== undefined) {
		const kill = (): boolean => signalGroup(child, "SIGKILL");
		const timer = setTimeout(() => {
			timeout = `timed out after ${timeoutMs / 1_000} s`;
			kill();
		}, timeoutMs).unref();
		child.once("close", atExit(kill)).once("close", () => clearTimeout(timer));
	}

	const [code, killedBy] = await once(child, "exit");
	return timeout ?? killedBy ?? `exit code ${code}`;
}
