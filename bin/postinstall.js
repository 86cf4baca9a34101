// npm runs this after it has installed the package. On an old Node it fetches a newer one now, because an administrator who installs the program for
// all users can write to its folder, while the users themselves usually cannot.
import { currentNode } from "./runtime.js";

try {
	currentNode(() => {});
} catch {
	// The first start tries again, and prints the reason if that fails too.
}
