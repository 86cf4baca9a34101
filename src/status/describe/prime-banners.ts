// The banners at the top of `status` and the dashboard: one for each new prime that a member claims. A banner says
// "found" only if this node has verified the prime itself.
import type { HuntState } from "../node-state.ts";
import { formatCount } from "./overview-parts.ts";
import type { ShownState } from "../reading.ts";
import { formatShare } from "./running-tests.ts";

type Claim = HuntState["claims"][number];

export interface PrimeBanner {
	readonly title: string;
	readonly exponent: number;
	readonly text: string;
}

const MAX_BANNERS = 3;

export function primeBanners(state: ShownState): PrimeBanner[] {
	const { claims = [], claims_omitted: omitted = 0 } = state.hunt ?? {};
	const fresh = claims.filter((claim) => claim.is_new);
	const shown = fresh.slice(0, MAX_BANNERS);
	// Count the new primes that get no banner. New primes are sorted first, so the claims omitted from the list can be
	// new only if all listed ones are.
	const more = fresh.length - shown.length + (fresh.length === claims.length ? omitted : 0);
	return shown.map((claim, index) => {
		const rest = index === shown.length - 1 && more > 0 ? ` gimps-node results --all lists ${more} more.` : "";
		const title = `New prime ${claim.is_verified ? "found" : "claimed"}`;
		return { title, exponent: claim.exponent, text: describe(claim, state) + rest };
	});
}

function describe(claim: Claim, { search }: ShownState): string {
	const digits = formatCount(Math.floor(claim.exponent * Math.log10(2)) + 1);
	if (claim.is_verified) {
		const finder = claim.is_own ? "this node" : (claim.finder_label ?? claim.finder);
		const credit = finder === null ? "" : `Found by ${finder}. `;
		return `${credit}It has ${digits} digits and has passed its test, which this node has verified.`;
	}
	const check = search.proof_checks.find(({ exponent }) => exponent === claim.exponent);
	return [
		`Claimed by ${claim.finder_label ?? claim.finder ?? "an unknown member"}. It has ${digits} digits. This node has not verified it.`,
		...(check === undefined ? [] : [`It is checking the proof: ${formatShare(check.done)}.`]),
		...(claim.is_contradicted ? ["Another member's result contradicts it."] : []),
	].join(" ");
}
