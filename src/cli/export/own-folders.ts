// Tells the user's own node folders from those that other members have handed over. A node can run
// only in a folder with a number, so any other was put there by hand. It counts as the user's own only
// if its journal names the same member as one with a number. For folders with a number nothing shows
// the owner, since one person may run nodes under several names.
import { attempt } from "../../common/attempt.ts";
import { memberNames } from "../../common/member-names.ts";
import { sanitize } from "../../common/printable-name.ts";
import type { Occupant } from "../../daemon/control/occupants.ts";
import { NAME_EXPONENT, summarize } from "../../search/journal-summaries.ts";
import { readPublicKey } from "../../storage/identity.ts";
import { DatabaseReader } from "../../storage/reader.ts";

export interface NodeFolders {
	readonly own: readonly string[];
	readonly handedOver: readonly string[];
	/** Lines that tell the user whose results count as their own, if that is not obvious. */
	readonly remarks: readonly string[];
}

/** `chosen` are those of `all` nodes in a data folder that a command reads. At least one becomes `own`. */
export function sortByOwner(chosen: readonly Occupant[], all: readonly Occupant[]): NodeFolders {
	const numbered = chosen.filter(({ number }) => number !== null);
	const isOwn = (node: Occupant): boolean =>
		node.number !== null || numbered.length === 0 || numbered.map(memberIn).includes(memberIn(node));
	const own = chosen.filter(isOwn);
	const handedOver = chosen.filter((node) => !own.includes(node));
	const hasSeveral = all.length - handedOver.length > 1;
	const uncertain = own.filter(({ number, job }) => number === null || (hasSeveral && job === undefined));
	const remarks = handedOver.map(
		(node) => `the results of ${describe(node)} do not count as yours; if they are, give --data-dir ${node.folder}`,
	);
	if (uncertain.length > 0) {
		remarks.push(`the results of ${uncertain.map(describe).join(", ")} count as yours; --node chooses a single node`);
	}
	return {
		own: own.map(({ folder }) => folder),
		handedOver: handedOver.map(({ folder }) => folder),
		remarks: remarks.map((line) => sanitize(line)),
	};
}

function describe(node: Occupant): string {
	return `${memberIn(node)} (${node.name})`;
}

/** The name that the node has published, or else the start of its key. */
function memberIn({ folder, name: folderName }: Occupant): string {
	return attempt(() => {
		const key = readPublicKey(folder);
		const reader = new DatabaseReader(folder);
		try {
			const summaries = Array.from(reader.batches({ key, from: NAME_EXPONENT, to: NAME_EXPONENT }), summarize);
			const name = summaries.findLast((summary) => summary.name !== undefined)?.name ?? "";
			return memberNames([{ key, name }])(key);
		} finally {
			reader.close();
		}
	}, folderName);
}
