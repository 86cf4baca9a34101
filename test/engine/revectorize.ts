// Import this first. It gives this process the V8 flag of the compute processes, if this Node
// supports it.
import { setFlagsFromString } from "node:v8";
import { flagsFor, REVECTORIZE_FLAG } from "../../src/engine/host/flags.ts";

if (flagsFor(0).includes(REVECTORIZE_FLAG)) {
	setFlagsFromString(REVECTORIZE_FLAG);
	process.execArgv.push(REVECTORIZE_FLAG);
}
