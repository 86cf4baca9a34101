// Throws on a Node that is too old. An entry point that needs Node 24 imports this file first. Unlike the command, a
// library cannot switch to another Node.
const MIN_NODE_MAJOR = 24;

if (Number.parseInt(process.versions.node, 10) < MIN_NODE_MAJOR) {
	throw new Error(
		`gimps-node needs Node ${MIN_NODE_MAJOR} or newer, but this is ${process.version}: install it from https://nodejs.org`,
	);
}
