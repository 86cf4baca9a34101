// The banners at the top of `status` and the page: one for each prime that a member claims. A banner
// says "found" only if this node has verified the prime itself.
import type { HuntState } from "./contract.ts";
import { formatCount } from "./overview-parts.ts";
import { formatShare, type ShownState } from "./reading.ts";

type Claim = HuntState["claims"][number];

export interface PrimeBanner {
	readonly title: string;
	readonly exponent: number;
	readonly text: string;
}

const MAX_BANNERS = 3;

/** New primes come first. A search without an end passes many known ones, and shows only its largest. */
export function primeBanners(state: ShownState): PrimeBanner[] {
	const { claims = [], claims_omitted: omitted = 0, primes = [] } = state.hunt ?? {};
	// No journal claims the smallest primes, and earlier releases list no claims.
	const unclaimed = primes
		.filter((exponent) => !claims.some((claim) => claim.exponent === exponent))
		.map((exponent) => ({ ...VERIFIED, exponent }));
	const fresh = claims.filter((claim) => claim.is_new);
	const known = [...claims.filter((claim) => !claim.is_new), ...unclaimed].sort((a, b) => b.exponent - a.exponent);
	const isEndless = state.search.to === null;
	const all = [...fresh, ...(isEndless ? known.filter((claim) => claim.is_verified).slice(0, 1) : known)];
	const shown = all.slice(0, MAX_BANNERS);
	const more = all.length - shown.length + (isEndless && fresh.length < claims.length ? 0 : omitted);
	return shown.map((claim, index) => {
		const rest = index === shown.length - 1 && more > 0 ? ` gimps-node results --all lists ${more} more.` : "";
		const title = `${claim.is_new ? "New prime" : "Prime"} ${claim.is_verified ? "found" : "claimed"}`;
		return { title, exponent: claim.exponent, text: describe(claim, state) + rest };
	});
}

const VERIFIED = { finder: null, is_own: false, is_new: false, is_verified: true, is_contradicted: false };

function describe(claim: Claim, { search }: ShownState): string {
	const digits = formatCount(Math.floor(claim.exponent * Math.log10(2)) + 1);
	if (claim.is_verified) {
		const finder = claim.is_own ? "this node" : claim.finder;
		const credit = finder === null ? "" : `Found by ${finder}. `;
		return `${credit}It has ${digits} digits and has passed its test, which this node has verified.`;
	}
	const check = search.proof_checks.find(({ exponent }) => exponent === claim.exponent);
	return [
		`Claimed by ${claim.finder ?? "an unknown member"}. It has ${digits} digits. This node has not verified it.`,
		...(check === undefined ? [] : [`It is checking the proof: ${formatShare(check.done)}.`]),
		...(claim.is_contradicted ? ["Another member's result contradicts it."] : []),
	].join(" ");
}
