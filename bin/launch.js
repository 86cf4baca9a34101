// The fallback of gimps-node.js if the program is not built or this Node is too old.
import { existsSync } from "fs";
import { CLI, fail, fetchNode, findNode, ROOT, runProgram } from "./runtime.js";

if (!existsSync(CLI)) fail(`the program is not built yet: run \`npm run build\` in ${ROOT}`);
runProgram(findNode() || fetchNode(), process.argv.slice(2));
