// Reads the student details that Gradescope and Blackboard include in a download. If such a file is missing or
// unreadable, students keep the names of their files. A YAML parser would add 40 KB to the exercise page, which
// includes this file.
import { decodeSource } from "../../common/text-encoding.ts";
import type { ReadFile } from "./submissions.ts";

type Submitter = Readonly<Record<"name" | "id" | "email", string>>;

/** Matches a top-level key of Gradescope's YAML, and the lines of its list of submitters. */
const SUBMISSION = /^(submission_\d+):\s*\n(?: .*\r?\n)*?( +):submitters:\s*\n((?:\2[- ] .*\r?\n?)+)/gm;

export class Rosters {
	readonly #read: ReadFile;
	readonly #paths: readonly string[];
	readonly #parsed = new Map<string, ReadonlyMap<string, Submitter[]>>();

	/** `paths` are the Gradescope rosters inside the download. */
	constructor(read: ReadFile, paths: readonly string[]) {
		this.#read = read;
		this.#paths = paths;
	}

	/**
	 * Looks up who handed in a Gradescope submission. A roster in the submission's `parent` folder takes precedence over
	 * the others.
	 */
	async gradescopeSubmitters(submission: string, parent: string | undefined): Promise<readonly Submitter[]> {
		for (const path of parent === undefined ? this.#paths : [`${parent}submission_metadata.yml`, ...this.#paths]) {
			if (!this.#parsed.has(path)) this.#parsed.set(path, parseRoster(await this.#readText(path)));
			const submitters = this.#parsed.get(path)!.get(submission);
			if (submitters !== undefined) return submitters;
		}
		return [];
	}

	/**
	 * Reads the user name from a Blackboard receipt, which starts with "Name: Ann Lee (ann_lee)". Returns "" for any
	 * other format.
	 */
	async blackboardUser(receipt: string): Promise<string> {
		const [firstLine = ""] = (await this.#readText(receipt)).split("\n", 1);
		return /\(([^()]+)\)\s*$/.exec(firstLine)?.[1] ?? "";
	}

	async #readText(path: string): Promise<string> {
		return decodeSource((await this.#read(path).catch(() => null)) ?? new Uint8Array());
	}
}

function parseRoster(text: string): Map<string, Submitter[]> {
	const roster = new Map<string, Submitter[]>();
	for (const [, submission, , list] of text.matchAll(SUBMISSION)) {
		const submitters = list!
			.split(/^ +- /m)
			.map((item) => ({ name: valueOf("name", item), id: valueOf("sid", item), email: valueOf("email", item) }))
			.filter(({ name }) => name !== "");
		roster.set(submission!, submitters);
	}
	return roster;
}

/** Reads a one-line YAML scalar, which may be quoted. */
function valueOf(key: string, item: string): string {
	const value = new RegExp(`^ *:${key}:(.*)`, "m").exec(item)?.[1]?.trim() ?? "";
	if (value.startsWith("'")) return value.slice(1, -1).replaceAll("''", "'");
	if (!value.startsWith('"')) return value;
	return value
		.slice(1, -1)
		.replaceAll(/\\(x[\dA-Fa-f]{2}|u[\dA-Fa-f]{4}|U000[\dA-Fa-f]{5}|.)/g, (_, escape: string) =>
			escape.length === 1 ? escape : String.fromCodePoint(Number.parseInt(escape.slice(1), 16)),
		);
}
