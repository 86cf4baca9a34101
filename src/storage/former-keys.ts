// Finds the keys that a node has retired. identity.ts keeps each as identity.pem.REASON-TIME.
import { createPublicKey } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { readFileSync } from "../platform/retrying-files.ts";

/** Files that cannot be read are left out. */
export function readFormerPublicKeys(folder: string): string[] {
	const names = readdirSync(folder).filter((name) => name.startsWith("identity.pem."));
	return names.flatMap(
		(name) =>
			attempt(() => createPublicKey(readFileSync(join(folder, name))).export({ format: "jwk" }).x, undefined) ?? [],
	);
}
