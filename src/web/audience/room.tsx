// The parts of the dashboard that invite an audience to join with their phones (--visitors): a dialog with a QR code,
// and a panel for the projector. The panel compares the network's largest prime with the record primes of history:
// "This room has reached 1961".
import { useEffect, useState } from "preact/hooks";
import type { Host } from "../../http/visitors.ts";
import { Mersenne } from "../common/ui.tsx";
import { network } from "../model/network.ts";
import { Invitation, QrCode, VisitorsLink } from "./invitation.tsx";
import { latestRecordReached, Records } from "./records.tsx";
import { serverUrl } from "../common/server-url.ts";

/** How often the URL for joining is polled. It changes when the server's machine joins another network. */
const URL_CHECK_INTERVAL_MS = 5_000;

/**
 * A hook that polls the server for the URL of the page on which visitors join, and stores their names in `network`.
 * Returns null if that page is disabled, and undefined if the server has not answered yet or does not support visitors.
 */
export function useVisitorsUrl(): string | null | undefined {
	const [url, setUrl] = useState<string | null>();
	useEffect(() => {
		const load = async (): Promise<void> => {
			// Without a timeout, requests on dead connections would use up the six that a browser allows for a host.
			const response = await fetch(serverUrl("visitors"), { signal: AbortSignal.timeout(2 * URL_CHECK_INTERVAL_MS) });
			if (response.status === 404) clearInterval(timer);
			if (!response.ok) return;

			const body = (await response.json()) as { readonly url: string | null; readonly visitors: readonly Host[] };
			for (const { id, name } of body.visitors) network.visitorNames.set(id, name);
			setUrl(body.url);
		};
		const refresh = (): void => {
			load().catch(() => {});
		};
		refresh();
		const timer = setInterval(refresh, URL_CHECK_INTERVAL_MS);
		return () => clearInterval(timer);
	}, []);
	return url;
}

export function PhoneInvitation({ url }: { readonly url: string }) {
	return (
		<Invitation button="Join from your phone" title="Join from your phone">
			<QrCode text={url} />
			<p>
				Scan this, or open <VisitorsLink url={url} />. Your phone becomes a node in this network.
			</p>
		</Invitation>
	);
}

/** The panel for the projector: the QR code for joining, and the year whose record prime the network has reached. */
export function Room({ url }: { readonly url: string }) {
	const [leader] = network.states.toSorted((a, b) => b.biggest_prime - a.biggest_prime);
	const largest = leader?.biggest_prime ?? 0;
	const reached = latestRecordReached(largest);
	return (
		<section class="room" aria-labelledby="room-title">
			<QrCode text={url} />
			<div>
				<h2 id="room-title">
					{reached === undefined ? "How far will this room get?" : `This room has reached ${reached.year}`}
				</h2>
				{reached !== undefined && (
					<p class="caption">
						{`${network.nameOf(leader!.biggest_prime_sender)} found `}
						<Mersenne exponent={largest} />
						{reached.exponent === largest
							? `. In ${reached.year}: ${reached.story}`
							: `, which is larger than the record of ${reached.year}.`}
					</p>
				)}
				<p>
					Join from your phone: scan the code, or open <VisitorsLink url={url} />.
				</p>
				<Records largest={largest} />
			</div>
		</section>
	);
}
