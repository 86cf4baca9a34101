// The keys by which a teacher recognises a student's program when it is started again, and tells apart two students
// with the same name. They are opaque labels, not cryptographic keys.
import { createHash, randomUUID } from "node:crypto";
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { foldName } from "../../common/visitor-name.ts";
import { OWNER_ONLY_FOLDER } from "../../platform/private-mode.ts";
import type { JoinRequest } from "./messages.ts";

/**
 * Returns the key that identifies a student, and the same in the old format, which class.json may have. The current key is derived from a
 * random token in the data folder, because a laptop's network adapters, and on macOS even its host name, can change.
 * /etc/machine-id, if present, distinguishes lab computers that share an account and its files.
 */
export function studentKeys(typedName: string, folder: string): Required<Pick<JoinRequest, "key" | "formerKey">> {
	const machineId = attempt(() => readFileSync("/etc/machine-id", "utf8"), "");
	const token = loadToken(folder) || `${hostname()} ${process.cwd()}`;
	const name = firstSpelling(typedName, folder);
	return { key: hash([token, machineId, name]), formerKey: versionOneKey(name) };
}

/**
 * Reads the student's random token from the data folder, creating it if necessary. Returns "" if the folder cannot be
 * written to.
 */
function loadToken(folder: string): string {
	const file = join(folder, "student-token");
	attempt(() => mkdirSync(folder, { recursive: true, mode: OWNER_ONLY_FOLDER }), undefined);
	attempt(() => writeFileSync(file, `${randomUUID()}\n`, { flag: "wx", mode: 0o600 }), undefined);
	return attempt(() => readFileSync(file, "utf8").trim(), "");
}

/** Returns the name as it was first typed in this folder, so that "ada" gets the key of "Ada". */
function firstSpelling(name: string, folder: string): string {
	const file = join(folder, "student-names");
	const names = attempt(() => readFileSync(file, "utf8").split("\n"), []);
	const known = names.find((each) => foldName(each) === foldName(name));
	if (known === undefined) attempt(() => appendFileSync(file, `${name}\n`), undefined);
	return known ?? name;
}

/** Computes a student's key in the old format, a hash of the machine's name and addresses. */
function versionOneKey(name: string): string {
	const interfaces = Object.values(attempt(networkInterfaces, {})).flatMap((addresses) => addresses ?? []);
	const macAddresses = new Set(interfaces.filter(({ internal }) => !internal).map(({ mac }) => mac));
	return hash([hostname(), ...macAddresses, process.cwd(), name]);
}

function hash(parts: readonly string[]): string {
	return createHash("sha256").update(parts.join("\n")).digest("hex").slice(0, 32);
}
