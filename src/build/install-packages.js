// Installs the packages of the lock file, including those that the user's npm is configured to omit: the build needs
// the development packages, and their binaries are optional ones.
import { fail, npmCi, ROOT } from "../../bin/runtime.js";

try {
	npmCi(ROOT, ["--include=dev", "--include=optional", "--include=peer"]);
} catch (error) {
	fail(error.message);
}
