// Runs clean-up actions when the process exits. They share one listener, because Node warns about a leak from the
// eleventh on, and a program may run any number of nodes.

const actions = new Set<() => void>();

/** Registers a synchronous action to run when the process exits. Returns a function that cancels it. */
export function atExit(action: () => void): () => void {
	if (actions.size === 0) process.on("exit", runActions);
	actions.add(action);
	return () => {
		actions.delete(action);
		if (actions.size === 0) process.off("exit", runActions);
	};
}

function runActions(): void {
	for (const action of actions) action();
}
