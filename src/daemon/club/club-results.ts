// Counts the results, from all nodes of the search, that `gimps-node results --export` has not yet exported for GIMPS.
// `status` and the dashboard show this number.
import { statSync } from "node:fs";
import { attempt } from "../../common/attempt.ts";
import { exportedListPath, readExported } from "../../gimps/exported-list.ts";
import type { NodeDatabase } from "../../storage/node-database.ts";

export class ClubResults {
	readonly #database: NodeDatabase;
	readonly #folder: string;
	/** The cached number of exported exponents, and the size of the export list file when they were counted. */
	#exported = { bytes: 0, count: 0 };

	constructor(database: NodeDatabase, folder: string) {
		this.#database = database;
		this.#folder = folder;
	}

	/** How many exponents have a result that has not been exported from this node's folder. */
	get unreported(): number {
		return Math.max(0, this.#database.summaries.resultCount - this.#exportedCount());
	}

	#exportedCount(): number {
		const bytes = attempt(() => statSync(exportedListPath(this.#folder)).size, 0);
		if (bytes !== this.#exported.bytes) this.#exported = { bytes, count: readExported(this.#folder).size };
		return this.#exported.count;
	}
}
