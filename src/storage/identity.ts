// The node's Ed25519 key pair, with which it signs its messages and results. It is generated at the first start and
// stored in the data folder. A key file that cannot be read is an error, and is never replaced. Only a retired key (see
// Retired) is moved aside for a new one.
import { createPrivateKey, generateKeyPairSync, sign } from "node:crypto";
import { chmodSync, existsSync, lstatSync, statSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { makeFolder } from "./data-folder.ts";
import { explainFileError } from "../platform/file-error.ts";
import { StorageError } from "./types.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { readFileSync, renameSync } from "../platform/retrying-files.ts";

/** The key file's permissions: only the owner may read it, as with SSH private keys. */
const KEY_FILE_MODE = 0o600;
const GROUP_AND_OTHERS_BITS = 0o077;
/** Lists the keys and versions with which a node has run, so only a folder that has had a key has this file. */
export const VERSIONS_FILE = "versions.txt";
const LOST_KEY_REMEDY = "to get the old one back, stop the node, and restore its backup";

export interface Identity {
	/** The public key, as 43 characters of base64url. */
	readonly publicKey: string;
	/** Signs the text, and returns the signature: 86 characters of base64url. */
	sign(text: string): string;
	/** The 32 bytes of the private key, which the DHT library needs to authenticate our connections (net/swarm). */
	seed(): Buffer;
}

interface IdentityOptions {
	/**
	 * The node's folder, created if it is missing. The caller should hold its lock, or two simultaneous first starts
	 * could generate two keys.
	 */
	readonly folder: string;
	/** Why this key must be replaced; null if it can be used. */
	readonly whyRetired?: (publicKey: string) => Retired | null;
	/** Receives one line for the log if other users could read the key, or if it was replaced. */
	readonly onReport: (line: string) => void;
}

/**
 * Why a key can no longer be used. "forked": it has signed two different versions of its journal, the log of its
 * results. "given-up": the database was lost, and no peer could tell the node where that journal ends, so the next
 * result might fork it. "mistaken": it has signed a wrong result. "copied": another running node has it too.
 */
export type Retired = "copied" | "forked" | "given-up" | "mistaken";

const RETIREMENT_MESSAGES: Readonly<Record<Retired, (publicKey: string) => string>> = {
	copied: (key) =>
		`another running node has this node's key ${key}, because a data folder was copied or a machine cloned`,
	forked: (key) =>
		`two nodes signed with this node's key ${key}, as happens when a data folder is copied or restored, so nobody trusts it any more`,
	"given-up": (key) =>
		`the database for this node's key ${key} was lost, and no peer could tell what the node had signed with that key`,
	mistaken: (key) => `this node has published a wrong result with its key ${key}, so nobody trusts that key any more`,
};

function identityPath(folder: string): string {
	return join(folder, "identity.pem");
}

/**
 * Whether the key file exists, even if only as a broken symlink, such as to an unmounted disk. Throws system errors.
 */
export function hasIdentity(folder: string): boolean {
	return lstatSync(identityPath(folder), { throwIfNoEntry: false }) !== undefined;
}

/** Loads the node's key, and generates one if it is missing or retired. Throws StorageError if either step fails. */
export function openIdentity({ folder, whyRetired = () => null, onReport }: IdentityOptions): Identity {
	makeFolder(folder);

	const path = identityPath(folder);
	try {
		const isLost = !hasIdentity(folder) && existsSync(join(folder, VERSIONS_FILE));
		if (isLost) onReport(`this node's key ${path} is missing, so it continues with a new one: ${LOST_KEY_REMEDY}`);

		if (hasIdentity(folder)) restrictPermissions(path, onReport);
		else generateKey(path);

		const identity = readIdentity(path);
		const retired = whyRetired(identity.publicKey);
		if (retired === null) return identity;

		replaceKey(folder, retired, onReport);
		return readIdentity(path);
	} catch (error) {
		throw toKeyError(path, error);
	}
}

/** Moves the key aside and generates a new one. Throws StorageError. */
export function replaceKey(folder: string, reason: Retired, onReport: IdentityOptions["onReport"]): void {
	const path = identityPath(folder);
	const explanation = RETIREMENT_MESSAGES[reason](readPublicKey(folder));

	try {
		const movedTo = retireKey(folder, reason);
		onReport(`${explanation}: it was moved to ${movedTo}, and this node continues with a new one`);
		generateKey(path);
	} catch (error) {
		throw toKeyError(path, error);
	}
}

/** Moves the key aside, and returns its new path. "replaced": the key stood in for a lost one, which is back. */
export function retireKey(folder: string, reason: Retired | "replaced"): string {
	const movedTo = `${identityPath(folder)}.${reason}-${new Date().toISOString().replaceAll(":", "")}`;
	renameSync(identityPath(folder), movedTo);
	return movedTo;
}

/** Reads the node's public key, without ever generating one. Throws StorageError. */
export function readPublicKey(folder: string): string {
	try {
		return readIdentity(identityPath(folder)).publicKey;
	} catch (error) {
		throw toKeyError(identityPath(folder), error);
	}
}

function toKeyError(path: string, error: unknown): StorageError {
	return error instanceof StorageError
		? error
		: new StorageError("unusable", `cannot use the key: ${explainFileError(error, path)}`);
}

function readIdentity(path: string): Identity {
	const pem = readFileSync(path);
	// Discard OpenSSL's error message, which would not help users.
	const privateKey = attempt(() => createPrivateKey(pem), undefined);
	const jwk = privateKey?.export({ format: "jwk" });
	if (privateKey === undefined || jwk?.crv !== "Ed25519") {
		const problem = privateKey === undefined ? "it is damaged" : "it is not an Ed25519 key";
		const remedy = "restore it from a backup, or move it elsewhere to continue with a new key";
		throw new StorageError("unusable", `cannot use the key ${path}: ${problem}; ${remedy}`);
	}

	// In a JSON Web Key, x is the public key and d the private one.
	return {
		publicKey: jwk.x!,
		sign: (text) => sign(null, Buffer.from(text), privateKey).toString("base64url"),
		seed: () => Buffer.from(jwk.d!, "base64url"),
	};
}

/** Generates a key and stores it durably before it is used: a node that has signed with a key must find it again. */
function generateKey(path: string): void {
	const { privateKey } = generateKeyPairSync("ed25519", {
		publicKeyEncoding: { type: "spki", format: "pem" },
		privateKeyEncoding: { type: "pkcs8", format: "pem" },
	});
	writeAtomicallySync(path, privateKey, { mode: KEY_FILE_MODE });
}

/** If other users could read the key, tries to restore its mode, and reports the outcome. */
function restrictPermissions(path: string, onReport: (line: string) => void): void {
	// Windows has no Unix permission bits.
	const isExposed = (): boolean => process.platform !== "win32" && (statSync(path).mode & GROUP_AND_OTHERS_BITS) !== 0;
	if (!isExposed()) return;
	attempt(() => chmodSync(path, KEY_FILE_MODE), undefined);
	const outcome = isExposed()
		? " and still can: this user may not change its mode, or its file system has no modes"
		: `; its mode is ${KEY_FILE_MODE.toString(8)} again`;
	onReport(`other users could read this node's private key ${path}${outcome}`);
}
