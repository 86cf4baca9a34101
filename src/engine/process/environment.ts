// The environment variables with which the engine starts its compute and benchmark processes.

/**
 * Returns this process's environment, without the variable that `node --watch` sets. With it, Node would report each
 * import as a message, from the child to us and from its threads to the child.
 */
export function childEnvironment(): NodeJS.ProcessEnv {
	return { ...process.env, WATCH_REPORT_DEPENDENCIES: undefined };
}
