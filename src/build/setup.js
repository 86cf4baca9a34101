// Implements `npm run build`, which takes the options of build.ts. npm also runs this file as the `prepare` script,
// because `npm link` and installing from git need a build. After `npm install` in a clone, the build is skipped.
import { realpathSync } from "fs";
import { ROOT } from "../../bin/runtime.js";
import { build, linkNode } from "./clone.js";

const { npm_command: command, npm_config_global: isGlobal, INIT_CWD: startedIn } = process.env;
if (["install", "ci"].includes(command) && !isGlobal && realpathSync(startedIn) === realpathSync(ROOT)) linkNode();
else void build(process.argv.slice(2));
