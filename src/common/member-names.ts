// Chooses the display name of a member (a node of the shared search, identified by its public key) for `status`,
// `results`, the log and the dashboard. Anyone can sign any name, so a name that could be mistaken for another member's
// is followed by the start of its key. This module does no I/O.
import { defaultName } from "./node-names.ts";

interface Member {
	/** The key, or its first eight characters. */
	readonly key: string;
	readonly name: string;
}

/**
 * The largest node id that is shown in labels. Ids up to this are ports or were chosen with --id; larger ones are
 * assumed to be derived from a key.
 */
export const MAX_READABLE_ID = 999_999;

/** Names that imitate the program's own labels, such as "key 13TTlE47" and "Ada (13TTlE47)". */
const OUR_OWN_FORMS = /^(key |this node)|\(.{8,9}\)/iu;
/**
 * Lower-case Cyrillic and Greek letters, digits and "i", keyed by the Latin letter that they or their capitals
 * resemble.
 */
const LOOKALIKES = {
	a: "аα",
	b: "вβ",
	c: "с",
	d: "ԁ",
	e: "еε",
	h: "нη",
	j: "ј",
	k: "кκ",
	l: "i1іι",
	m: "мμ",
	n: "ν",
	o: "0оο",
	p: "рρ",
	s: "ѕ",
	t: "тτ",
	x: "хχ",
	y: "уυ",
	z: "ζ",
};
const LATIN = new Map(
	Object.entries(LOOKALIKES).flatMap(([latin, others]) => Array.from(others, (other) => [other, latin] as const)),
);

/** Returns the function that names the owner of a key. */
export function memberNames(members: readonly Member[] = []): (key: string) => string {
	const names = new Map(members.map(({ key, name }) => [key.slice(0, 8), name.replaceAll(/\s+/gu, " ")]));
	const counts = new Map<string, number>();
	for (const form of members.map(({ name }) => skeleton(name))) counts.set(form, (counts.get(form) ?? 0) + 1);
	return (fullKey) => {
		const key = fullKey.slice(0, 8);
		const name = names.get(key) ?? "";
		if (name === "") return `key ${key}`;

		const form = skeleton(name);
		const isAmbiguous = form === "" || counts.get(form)! > 1 || imitatesLabel(name);
		return isAmbiguous ? `${name} (${key})` : name;
	};
}

export function imitatesLabel(name: string): boolean {
	return OUR_OWN_FORMS.test(name.normalize("NFKC"));
}

/** A node's display label: its port or chosen id, and its name, as in "5001 Cole". */
export function nodeLabel(id: number | null, name: string): string {
	if (id === null || id > MAX_READABLE_ID) return /^\d+( |$)/.test(name) ? `"${name}"` : name || String(id ?? "?");
	return name === "" || name === String(id) ? String(id) : `${id} ${name}`;
}

/**
 * Returns the display label of the node with this key. `name` comes from memberNames(). For a node that has published
 * no name, the label uses the first available of: `alias` (a host name or address), the default name for its id if the
 * id is short, and the start of its key.
 */
export function memberLabel(key: string, id: number | null, name: string, alias?: string): string {
	const hasDefaultName = id !== null && id <= MAX_READABLE_ID && name === `key ${key.slice(0, 8)}`;
	return nodeLabel(id, alias ?? (hasDefaultName ? defaultName(id) : name));
}

/** Maps names that look alike to the same string: a simplified version of the skeleton in Unicode's UTS #39. */
export function skeleton(name: string): string {
	const letters = name
		.normalize("NFKD")
		.toLowerCase()
		.replaceAll(/[^\p{L}\p{N}]|\p{Default_Ignorable_Code_Point}/gu, "");
	return Array.from(letters, (letter) => LATIN.get(letter) ?? letter).join("");
}

/** Matches the default node names of `join --job`, such as "job-12". */
export const JOB_NAME = /^job-\d+$/;
