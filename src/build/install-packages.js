// Installs the packages of the lock file, also those that the user's npm is configured to omit: the
// build needs the development packages, and their binaries are optional ones.
import { npmCi, ROOT, SetupError } from "../../bin/runtime.js";

try {
	npmCi(ROOT, ["--include=dev", "--include=optional", "--include=peer"]);
} catch (error) {
	if (!(error instanceof SetupError)) throw error;
	process.stderr.write(`gimps-node set-up: ${error.message}\n`);
	process.exitCode = 1;
}
