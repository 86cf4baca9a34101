// Computes the fields of `hunt` in GET /state that concern the results of all members: the primes that
// they claim, and what is still to be reported to GIMPS.
import { statSync } from "node:fs";
import { attempt } from "../../common/attempt.ts";
import { exportedListPath, readExported } from "../../gimps/exported-list.ts";
import type { HuntState } from "../node-state.ts";
import { memberNames } from "../../common/member-names.ts";
import type { Core } from "../../node/core.ts";
import type { PrimeClaim } from "../../search/shared/prime-claims.ts";
import type { NodeDatabase } from "../../storage/node-database.ts";

const MAX_CLAIMS = 16;

interface Dependencies {
	readonly core: Pick<Core, "primeClaims">;
	readonly database: Pick<NodeDatabase, "summaries">;
}

export class ClubResults {
	readonly #node: Dependencies;
	readonly #key: string;
	readonly #folder: string;
	/** How many exponents are exported, and the size of their file when it was read. */
	#exported = { bytes: 0, count: 0 };

	constructor(node: Dependencies, key: string, folder: string) {
		this.#node = node;
		this.#key = key;
		this.#folder = folder;
	}

	state(): Pick<HuntState, "claims" | "claims_omitted" | "unreported"> {
		const { core, database } = this.#node;
		const claims = core.primeClaims().sort((a, b) => rankOf(b) - rankOf(a) || b.exponent - a.exponent);
		// All members count, since a name that two of them use has to be told apart.
		const nameOf = memberNames(claims.length === 0 ? [] : database.summaries.names());
		return {
			claims: claims.slice(0, MAX_CLAIMS).map(({ exponent, finder, isNew, isVerifiedHere, isContradicted }) => ({
				exponent,
				finder: finder === null ? null : nameOf(finder),
				is_own: finder === this.#key,
				is_new: isNew,
				is_verified: isVerifiedHere,
				is_contradicted: isContradicted,
			})),
			claims_omitted: Math.max(0, claims.length - MAX_CLAIMS),
			unreported: this.unreported,
		};
	}

	/** How many exponents have a result that has not been exported from this node's folder. */
	get unreported(): number {
		return Math.max(0, this.#node.database.summaries.resultCount - this.#exportedCount());
	}

	#exportedCount(): number {
		const bytes = attempt(() => statSync(exportedListPath(this.#folder)).size, 0);
		if (bytes !== this.#exported.bytes) this.#exported = { bytes, count: readExported(this.#folder).size };
		return this.#exported.count;
	}
}

/** False claims must not push a verified discovery out of the list. */
function rankOf({ isNew, isVerifiedHere, isContradicted }: PrimeClaim): number {
	return 4 * Number(isNew) + 2 * Number(isVerifiedHere) + Number(!isContradicted);
}
