// The rules by which `backup` and `restore` treat each kind of file: whether its loss is reported, when the backup's copy
// is the better one, and when the node no longer needs it.
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { readTestState } from "../../engine/program-state.ts";
import { hashFile, readHeader } from "../../engine/proof-header.ts";
import { programFolder } from "../../engine/proof-space.ts";
import { hasLessWork, hasSave, isResidueIntact, isShortRunOver } from "../../engine/saved-work.ts";
import { type WorkFile, workFileAt } from "../../engine/work-file.ts";
import { notedKeys } from "../../gimps/authors.ts";
import type { Outcomes } from "../../gimps/outcomes.ts";
import { readTextSync } from "../../platform/locked-files.ts";
import { publicKeyIn } from "../../storage/former-keys.ts";
import { CONTACTS_FILE, isMarkedWith, KEY_FILE, MARKER_FILE } from "../../storage/private-network.ts";
import { isGeneratedPassword, PASSWORD_FILE } from "../../storage/stored-password.ts";
import { hasMistake, lostOptions, OPTIONS_FILE } from "../club/option-files.ts";
import { textOf } from "./kinship.ts";

type OtherKind = "log" | "options" | "password" | "key" | "mark" | "contacts";
type NodeFile = WorkFile | { readonly kind: OtherKind; readonly exponent: number };

/** One file in the folders of a node and of its backup. */
export type Pair<File = NodeFile> = File & {
	readonly node: string;
	readonly backup: string;
	/** Relative to these folders. */
	readonly path: string;
	readonly own: string;
	readonly copy: string;
};

/** What has become of the node's work. */
export interface Progress extends Outcomes {
	/** The exponents whose tests have built their proofs. */
	readonly proved: readonly number[];
	readonly isDiscarded: (path: string, name?: string) => boolean;
}

interface Rules<File> {
	/** Whether a loss is reported. Other files that the node lacks are only kept. */
	readonly isValuable?: (pair: Pair<File>) => boolean;
	/** Whether the node's file is damaged, or lacks what the copy has. It is neither missing nor empty. */
	readonly isWorse?: (pair: Pair<File>) => boolean | Promise<boolean>;
	/** Whether the node has given the file up, although it has not recorded that (obsolete-files.ts). */
	readonly isOver?: (pair: Pair<File>, progress: Progress) => boolean | Promise<boolean>;
}

const always = (): boolean => true;
const isTestOver = ({ exponent }: Pair, { over }: Progress): boolean => over.has(exponent);
const areResiduesUsed = ({ exponent }: Pair, { over, proved }: Progress): boolean =>
	over.has(exponent) || proved.includes(exponent);

const RULES: { readonly [Kind in NodeFile["kind"]]: Rules<NodeFile & { readonly kind: Kind }> } = {
	save: {
		isValuable: ({ run, isPrevious }) => !isPrevious && /^(prp|ll|p-1-\d+)(-confirm\d+)?$/.test(run),
		isWorse: ({ own, copy }) => hasLessWork(own, copy),
		isOver: (pair, progress) => {
			const { node, path, copy, isPrevious } = pair;
			// A test has two saves, and the older gives way.
			const other = path.replace(/(\.previous)?\.save$/, isPrevious ? ".save" : ".previous.save");
			return isRunOver(pair, progress) || isShortRunOver(copy) || !hasLessWork(join(node, other), copy);
		},
	},
	residue: {
		isValuable: always,
		isWorse: ({ own, copy }) => !isResidueIntact(own) && isResidueIntact(copy),
		isOver: areResiduesUsed,
	},
	residues: { isOver: areResiduesUsed },
	program: { isValuable: ({ path }) => path.endsWith("test.json"), isWorse: hasProgramRestarted, isOver: isTestOver },
	// The verification of a proof can be repeated.
	verification: { isOver: always },
	other: { isWorse: isDamagedText, isOver: isRunOver },

	proof: {
		isValuable: always,
		isWorse: async ({ own, hash }) => (await hashFile(own)) !== hash,
		isOver: ({ own, exponent }, { released }) => !existsSync(own) && released.has(exponent),
	},
	"new-proof": { isValuable: always, isWorse: isOtherProof, isOver: isFiled },
	"prime-proof": { isValuable: always, isWorse: isOtherProof },
	// A marker shares the fate of its proof (obsolete-files.ts), and a download is never copied.
	marker: {},
	download: {},

	log: { isValuable: always, isWorse: ({ own, copy }) => linesOnlyIn(copy, own).length > 0 },
	options: {
		isValuable: always,
		isWorse: ({ own, copy }) => (hasMistake(own) && !hasMistake(copy)) || lostOptions(own, copy).length > 0,
	},
	// A node that has lost its password makes a new one. A password that the owner has chosen is not a loss.
	password: {
		isValuable: always,
		isWorse: (pair) => isDamagedText(pair) || (isGeneratedPassword(pair.own) && isOtherText(pair)),
	},
	// The current key is compared in kinship.ts. The file of a former key never changes.
	key: {
		isValuable: always,
		isWorse: (pair) => pair.path !== "identity.pem" && isOtherText(pair) && !isKnownKey(pair),
	},
	// The owner may delete the mark of a private network, to make the node's results public.
	mark: { isValuable: ({ own }) => existsSync(own), isWorse: (pair) => isDamagedText(pair) || isMarkAltered(pair) },
	contacts: { isWorse: isDamagedText },
};

/** The kinds of the files outside `tests/` and `proofs/`. The database is handled separately, and the rest is dispensable. */
export function kindOfRecord(name: string): OtherKind | undefined {
	if (/^identity\.pem(\.[a-z-]+-\d.*Z)?$/.test(name)) return "key";
	if (/^(runs\.jsonl|(reported|versions)\.txt|proofs.uploaded\.txt)$/.test(name)) return "log";
	if (name === OPTIONS_FILE) return "options";
	if (name === PASSWORD_FILE) return "password";
	if (name === MARKER_FILE) return "mark";
	return name === CONTACTS_FILE ? "contacts" : undefined;
}

export function pairOf(node: string, backup: string, path: string): Pair {
	const kind = kindOfRecord(path);
	const file = kind === undefined ? workFileAt(path) : ({ kind, exponent: 0 } as const);
	return { ...file, node, backup, path, own: join(node, path), copy: join(backup, path) };
}

export function rulesFor({ kind }: Pair): Rules<NodeFile> {
	return RULES[kind] as Rules<NodeFile>;
}

/** The exponent that the copy belongs to; 0 if none. */
export async function exponentOf({ kind, exponent, copy }: Pair): Promise<number> {
	return kind === "proof" ? (await readHeader(copy)).exponent : exponent;
}

/** Whether one of the two files is there, and is known to be of no use. */
export async function isRuined(pair: Pair, side: "own" | "copy"): Promise<boolean> {
	return pair.kind === "proof" && (await hashFile(pair[side]).catch(() => pair.hash)) !== pair.hash;
}

/** P-1 is also over once the test itself has begun. */
function isRunOver({ node, path, exponent }: Pair, { over }: Progress): boolean {
	if (over.has(exponent)) return true;
	return path.includes("-p-1-") && (hasSave(node, exponent, "PRP") || hasSave(node, exponent, "LL"));
}

/** An external program's files count as one. If it goes back after an error, its time still grows. */
function hasProgramRestarted({ node, backup, exponent }: Pair): boolean {
	const [ours, theirs] = [node, backup].map((folder) => readTestState(programFolder(folder, exponent)));
	return theirs !== undefined && (ours === undefined || (ours.done < theirs.done && ours.seconds < theirs.seconds));
}

/** For a proof that is not named after its hash. It is known to be right if the same file is stored under that name. */
async function isOtherProof({ node, backup, own, copy }: Pair): Promise<boolean> {
	const hash = await hashFile(own);
	const isStored = [node, backup].some((folder) => existsSync(join(folder, "proofs", `${hash}.proof`)));
	return !isStored && hash !== (await hashFile(copy));
}

/** A test's proof keeps its first name until it is stored under its hash, and the result is stored too. */
async function isFiled({ node, path, own, copy, exponent }: Pair, progress: Progress): Promise<boolean> {
	if (existsSync(own)) return false;
	if (progress.released.has(exponent)) return true;

	const filed = join("proofs", `${await hashFile(copy)}.proof`);
	return progress.over.has(exponent) && (existsSync(join(node, filed)) || progress.isDiscarded(path, filed));
}

function isOtherText({ own, copy }: Pair): boolean {
	return readTextSync(own).trimEnd() !== readTextSync(copy).trimEnd();
}

/** A crash or a full disk cuts a file off, or fills it with zeros. */
function isDamagedText(pair: Pair): boolean {
	if (!/\.(json|txt|key)$/.test(pair.path) || !isOtherText(pair)) return false;

	const [text, saved] = [readTextSync(pair.own).trimEnd(), readTextSync(pair.copy)];
	return saved.startsWith(text) || (text.includes("\0") && !saved.includes("\0"));
}

/** Whether only the copy has the hash of the club's key. */
function isMarkAltered({ node, backup }: Pair): boolean {
	const key = textOf(dirname(node), KEY_FILE) ?? "";
	return isMarkedWith(backup, key) && !isMarkedWith(node, key);
}

/** Whether the node's file has a key with which the node has run. */
function isKnownKey({ node, own }: Pair): boolean {
	return notedKeys(node).includes(publicKeyIn(own) ?? "");
}

export function linesOnlyIn(path: string, other: string): string[] {
	const [text, otherText] = [readTextSync(path), readTextSync(other)];
	// The last line may be cut off. The readers of these files ignore it.
	if (otherText.startsWith(text)) return [];

	const known = new Set(otherText.split(/\r?\n/));
	return text.split(/\r?\n/).filter((line) => line !== "" && !known.has(line));
}
