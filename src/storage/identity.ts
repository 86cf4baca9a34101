// The node's Ed25519 key pair, which is generated at the first start and stored in the data folder. A key file that cannot be read is an error and is
// never replaced. Only a key that other nodes no longer trust is moved aside for a new one.
import { createPrivateKey, generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { chmodSync, lstatSync, statSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { makeFolder } from "./data-folder.ts";
import { explainFileError } from "../platform/file-error.ts";
import { LedgerError } from "./ledger.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { readFileSync, renameSync } from "../platform/retrying-files.ts";

/** Only the owner may read it, as with ssh's private keys. */
const OWN_MODE = 0o600;
const OTHERS_MASK = 0o077;

export interface Identity {
	/** 43 characters of base64url. */
	readonly publicKey: string;
	/** Ed25519, 86 characters of base64url. */
	sign(text: string): string;
	/** The 32 bytes of the private key, by which connections over the internet prove it (net/swarm). */
	seed(): Buffer;
}

interface IdentityOptions {
	/** Created if it is missing. Hold its lock, or two first starts at the same time generate two keys. */
	readonly folder: string;
	/** Why this key must be replaced; null if it can be used. */
	readonly whyRetired?: (publicKey: string) => Retired | null;
	/** Receives one line for the log if other users could read the key, or if it was replaced. */
	readonly onReport: (line: string) => void;
}

/** forked: it signed two different batches with the same number. given-up: the ledger was lost, and no peer knows where the key's journal ends. */
export type Retired = "forked" | "given-up";

const WHY_RETIRED: Readonly<Record<Retired, (publicKey: string) => string>> = {
	forked: (key) => `two nodes wrote under this node's key ${key}, as after a copy of a data folder, and nobody believes it any more`,
	"given-up": (key) => `the ledger of this node's key ${key} was lost, and no peer came that could tell what the node had written under it`,
};

function identityPath(folder: string): string {
	return join(folder, "identity.pem");
}

/** Also true for a link to a file that is missing or cannot be reached, as on a disk that is not mounted. Throws the system's errors. */
export function hasIdentity(folder: string): boolean {
	return lstatSync(identityPath(folder), { throwIfNoEntry: false }) !== undefined;
}

/** Throws LedgerError if the key cannot be read, or a new one cannot be stored. */
export function openIdentity({ folder, whyRetired = () => null, onReport }: IdentityOptions): Identity {
	makeFolder(folder);
	const path = identityPath(folder);
	try {
		if (hasIdentity(folder)) hideFromOthers(path, onReport);
		else makeKey(path);
		const { privateKey, publicKey } = readKeys(path);
		const retired = whyRetired(publicKey);
		if (retired === null)
			return {
				publicKey,
				sign: (text) => sign(null, Buffer.from(text), privateKey).toString("base64url"),
				seed: () => Buffer.from(privateKey.export({ format: "jwk" }).d!, "base64url"),
			};
		const aside = `${path}.${retired}-${new Date().toISOString().replaceAll(":", "")}`;
		renameSync(path, aside);
		onReport(`${WHY_RETIRED[retired](publicKey)}: it was moved to ${aside}, and this node goes on with a new one`);
	} catch (error) {
		throw refusal(path, error);
	}
	return openIdentity({ folder, onReport });
}

/** The public key of the node with this data folder. Generates none. Throws LedgerError. */
export function readPublicKey(folder: string): string {
	const path = identityPath(folder);
	try {
		return readKeys(path).publicKey;
	} catch (error) {
		throw refusal(path, error);
	}
}

function refusal(path: string, error: unknown): LedgerError {
	return error instanceof LedgerError ? error : new LedgerError("unusable", `cannot use the key: ${explainFileError(error, path)}`);
}

function readKeys(path: string): { readonly privateKey: KeyObject; readonly publicKey: string } {
	const pem = readFileSync(path);
	// OpenSSL's own messages do not help users.
	const privateKey = attempt(() => createPrivateKey(pem), undefined);
	const { crv, x: publicKey } = privateKey?.export({ format: "jwk" }) ?? {};
	if (privateKey !== undefined && publicKey !== undefined && crv === "Ed25519") return { privateKey, publicKey };
	const fault = privateKey === undefined ? "it is damaged" : "it is not of Ed25519";
	const remedy = "put back a copy of it, or move it away to go on under a new key";
	throw new LedgerError("unusable", `cannot use the key ${path}: ${fault}; ${remedy}`);
}

/** Stores the key durably before it is used: a node that has signed with a key must find it again. */
function makeKey(path: string): void {
	const { privateKey } = generateKeyPairSync("ed25519", {
		publicKeyEncoding: { type: "spki", format: "pem" },
		privateKeyEncoding: { type: "pkcs8", format: "pem" },
	});
	writeAtomicallySync(path, privateKey, { mode: OWN_MODE });
}

/** If other users could read the key, restores its mode, and reports that. */
function hideFromOthers(path: string, onReport: (line: string) => void): void {
	// Windows has no such modes.
	const isOpen = (): boolean => process.platform !== "win32" && (statSync(path).mode & OTHERS_MASK) !== 0;
	if (!isOpen()) return;
	attempt(() => chmodSync(path, OWN_MODE), undefined);
	const outcome = isOpen()
		? " and still can: this user may not change its mode, or its file system keeps none"
		: `; its mode is ${OWN_MODE.toString(8)} again`;
	onReport(`others could read this node's private key ${path}${outcome}`);
}
