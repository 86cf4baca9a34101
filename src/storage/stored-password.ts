// The random HTTP password of a node or a cluster that has a network key, and was given no password. Its file exists
// only while that password is in use, so that the owner's commands can rely on it.
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { attempt } from "../common/attempt.ts";
import { Password } from "../common/password.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { rmSync } from "../platform/retrying-files.ts";
import { StorageError } from "./types.ts";

export const PASSWORD_FILE = "http-password.txt";
const PASSWORD_BYTES = 18;

export interface StoredPassword {
	readonly password: Password;
	/** The absolute path. */
	readonly file: string;
}

interface Access {
	readonly "network-key": object | null;
	readonly "http-password-file": Password | null;
	readonly "http-no-password": boolean;
}

/** Returns undefined if the folder has no password that this user can read. */
export function readStoredPassword(folder: string): StoredPassword | undefined {
	const file = passwordFileIn(folder);
	return attempt(() => ({ password: new Password(readTextSync(file)), file }), undefined);
}

/** Whether the file has a password of the form that this module creates. */
export function isGeneratedPassword(file: string): boolean {
	return new RegExp(String.raw`^[\w-]{${(PASSWORD_BYTES * 4) / 3}}\n$`).test(readTextSync(file));
}

/**
 * Returns the folder's password, which is created if necessary, or undefined if these options need none. `onUnused` is
 * called before the file is deleted.
 */
export function openStoredPassword(
	folder: string,
	access: Access,
	onUnused?: (file: string) => void,
): StoredPassword | undefined {
	const given = access["http-password-file"];
	const stored = readStoredPassword(folder);
	const file = passwordFileIn(folder);
	if (access["network-key"] === null || given !== null || access["http-no-password"]) {
		// The user may have passed this very file.
		if (stored === undefined || stored.password.text === given?.text) return undefined;

		onUnused?.(file);
		rmSync(file, { force: true });
		return undefined;
	}
	if (stored !== undefined) return stored;
	// A new password would lock out every program that has the old one.
	if (existsSync(file)) {
		throw new StorageError("unusable", `${file} is empty or unreadable: repair it, or delete it to get a new password`);
	}

	const password = new Password(randomBytes(PASSWORD_BYTES).toString("base64url"));
	writeAtomicallySync(file, `${password.text}\n`, { mode: 0o600, isDurable: true });
	return { password, file };
}

function passwordFileIn(folder: string): string {
	return resolve(folder, PASSWORD_FILE);
}
