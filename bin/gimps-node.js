#!/usr/bin/env node
// The command gimps-node. Loads the built program into this process if its Node is new enough (24,
// the same number as in runtime.js). Otherwise launch.js finds another Node, or prints what is
// missing.
const cli = new URL("../dist/cli/main.js", import.meta.url);
const isReady = Number.parseInt(process.versions.node, 10) >= 24 && process.getBuiltinModule("node:fs").existsSync(cli);
void import(isReady ? cli.href : "./launch.js");
