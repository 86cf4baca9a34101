// `npm run build`, with the options of build.ts. It is also the script `prepare`: `npm link` and an installation from
// git need the build, but after `npm install` in a clone it can wait.
import { realpathSync } from "fs";
import { ROOT } from "../../bin/runtime.js";
import { build, linkNode } from "./clone.js";

const { npm_command: command, npm_config_global: isGlobal, INIT_CWD: startedIn } = process.env;
if (["install", "ci"].includes(command) && !isGlobal && realpathSync(startedIn) === realpathSync(ROOT)) linkNode();
else void build(process.argv.slice(2));
