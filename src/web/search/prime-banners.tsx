// The banners for newly claimed primes, which the dashboard shows above every view.
import { primeBanners } from "../../status/describe/prime-banners.ts";
import type { ShownState } from "../../status/reading.ts";
import { Mersenne } from "../common/ui.tsx";

export function PrimeBanners({ state }: { readonly state: ShownState }) {
	return (
		<>
			{primeBanners(state).map(({ title, exponent, text }) => (
				<p key={exponent} class="prime-banner">
					<strong>
						{title}: <Mersenne exponent={exponent} />
					</strong>{" "}
					{text}
				</p>
			))}
		</>
	);
}
