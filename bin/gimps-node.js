#!/usr/bin/env node
// The command gimps-node. Loads the built program into this process if its Node is new enough (24, the same number as
// in runtime.js). Otherwise launch.js finds another Node, or prints what is missing.
const cli = new URL("../dist/cli/main.js", import.meta.url);
/** Only a clone has this file. */
const repair = new URL("../src/build/repair.js", import.meta.url);

/** Bun claims to be a recent Node, and Plug'n'Play replaces Node's file handles with ones that cannot be synced. */
const UNSUPPORTED = {
	bun: "Bun cannot run this program: install Node 24 or newer, and start it without --bun",
	pnp: "Yarn's Plug'n'Play cannot run this program: run `yarn config set nodeLinker node-modules`, then `yarn install`",
};

async function start() {
	const runtime = Object.keys(UNSUPPORTED).find((name) => name in process.versions);
	if (runtime !== undefined) {
		process.stderr.write(`gimps-node: ${UNSUPPORTED[runtime]}\n`);
		process.exit(1);
	}

	const isNewEnough = Number.parseInt(process.versions.node, 10) >= 24;
	const { existsSync } = isNewEnough ? process.getBuiltinModule("node:fs") : await import("fs");
	if (existsSync(repair)) await (await import(repair.href)).finishInterruptedBuild();
	await import(isNewEnough && existsSync(cli) ? cli.href : "./launch.js");
}

void start();
