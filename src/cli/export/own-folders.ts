// Distinguishes the user's own node folders from copies that other members have handed over, so that
// `gimps-node results` credits the right person. Nodes run only in numbered folders, so any other folder was copied in
// by hand. It counts as somebody else's if the member name stored in it matches none of the user's nodes. A copy may
// also have kept its number, so numbered folders of different members cannot be exported together.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { memberNames } from "../../common/member-names.ts";
import { sanitize } from "../../common/printable-name.ts";
import type { Occupant } from "../../control/occupants.ts";
import { publishedNameIn } from "../../gimps/authors.ts";
import { readPublicKey } from "../../storage/identity.ts";
import { COPY_FILE } from "../../storage/private-network.ts";

export interface NodeFolders {
	readonly own: readonly string[];
	readonly handedOver: readonly string[];
	/** Whether a folder in `handedOver` has no member name, and so may be the user's own. */
	readonly isOwnerUnknown: boolean;
	/** Why an export must not take all of `own` for the user's; undefined if it may. */
	readonly conflict?: string | undefined;
	/** Lines that tell the user whose results count as their own, if that is not obvious. */
	readonly remarks: readonly string[];
}

/**
 * Splits the `chosen` node folders into the user's own and other members'. `all` lists every node folder in the data
 * folder. At least one counts as `own`.
 */
export function sortByOwner(chosen: readonly Occupant[], all: readonly Occupant[]): NodeFolders {
	const numbered = chosen.filter(({ number }) => number !== null);
	const isOwn = (node: Occupant): boolean => {
		if (node.number !== null || numbered.length === 0) return true;
		if (numbered.some((each) => memberIn(each).label === memberIn(node).label)) return true;
		// A folder without a member name counts as the user's own. The exception is when the user has joined a club, since
		// any member could then have supplied the folder.
		return !memberIn(node).isNamed && !isInClub(node);
	};

	const own = chosen.filter(isOwn);
	const handedOver = chosen.filter((node) => !own.includes(node));
	const hasSeveral = all.length - handedOver.length > 1;
	const uncertain = own.filter(({ number, job }) => number === null || (hasSeveral && job === undefined));
	const remarks = handedOver.map(
		(node) => `the results of ${describe(node)} do not count as yours; if they are, pass --data-dir ${node.folder}`,
	);
	if (uncertain.length > 0) {
		remarks.push(
			`the results of ${uncertain.map(describe).join(", ")} count as yours; use --node to choose which node counts`,
		);
	}

	return {
		own: own.map(({ folder }) => folder),
		handedOver: handedOver.map(({ folder }) => folder),
		isOwnerUnknown: handedOver.some((node) => !memberIn(node).isNamed),
		conflict: conflictAmong(numbered.length > 0 ? numbered : chosen),
		remarks: remarks.map((line) => sanitize(line)),
	};
}

/** Jobs are exempt, because they name themselves. Outside a club, so is a node without a name. */
function conflictAmong(nodes: readonly Occupant[]): string | undefined {
	const isJob = (node: Occupant): boolean => node.job !== undefined || memberIn(node).label === `job-${node.number}`;
	const compared = nodes.filter((node) => !isJob(node) && (memberIn(node).isNamed || isInClub(node)));
	if (new Set(compared.map((node) => memberIn(node).label)).size <= 1) return undefined;

	const remedy = compared.some(({ number }) => number !== null)
		? "choose yours with --node, or name the folders of others after them, as in node-sophie"
		: "choose yours with --data-dir";
	return sanitize(`the folders of ${compared.map(describe).join(", ")} may belong to different people: ${remedy}`);
}

function isInClub({ folder }: Occupant): boolean {
	return existsSync(join(folder, "..", COPY_FILE));
}

function describe(node: Occupant): string {
	return `${memberIn(node).label} (${node.name})`;
}

/** Identifies the member who owns a node folder. `label` is the node's published name, or else the start of its key. */
function memberIn({ folder, name: folderName }: Occupant): { label: string; isNamed: boolean } {
	const unreadable = { label: folderName, isNamed: false };
	return attempt(() => {
		const key = readPublicKey(folder);
		const name = publishedNameIn(folder);
		return { label: memberNames([{ key, name }])(key), isNamed: name !== "" };
	}, unreadable);
}
