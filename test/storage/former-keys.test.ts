// Which retired keys a node may take results from.
import { mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readKeysSinceLastMistake } from "../../src/storage/former-keys.ts";
import { openIdentity } from "../../src/storage/identity.ts";

it("a wrong result excludes its key and all earlier ones", () => {
	const folder = mkdtempSync(join(tmpdir(), "keys-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	const keys = ["forked", "mistaken", "given-up", "forked", "copied", "bak"].map((reason, index) => {
		const { publicKey } = openIdentity({ folder, onReport: () => {} });
		const path = join(folder, "identity.pem");
		renameSync(path, `${path}.${reason}-2026-01-1${index}T000000.000Z`);
		return publicKey;
	});
	expect(readKeysSinceLastMistake(folder)).toEqual(keys.slice(2, 5));
});
