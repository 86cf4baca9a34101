// The dashboard that a teacher projects in a class (`gimps-node class`). On one screen of 1280 x 720 it has the
// network, how to join, the rule on which most students are working, and everybody's progress.
import { useEffect } from "preact/hooks";
import { classes } from "../../common/ui.tsx";
import { Gossip } from "../../gossip/gossip.tsx";
import { network, NEWEST_PRIME, type ShownStudent } from "../../model/network.ts";
import { ClassProgress } from "./class-progress.tsx";
import { QrCode, VisitorsLink } from "../../audience/invitation.tsx";
import "./class.css";

/** The largest class size for which the joining instructions get extra room. */
const FEW_STUDENTS = 16;
/**
 * How long a rumour stays on screen before the newest prime replaces it, so that the teacher can
 * talk about it.
 */
const RUMOUR_SHOWN_SECONDS = 30;

interface ClassViewProps {
	/** The URL at which browsers join; null if that page is turned off. */
	readonly url: string | null;
	/** The command with which a program joins. */
	readonly invitation: string;
	readonly students: readonly ShownStudent[];
}

export function ClassView({ url, invitation, students }: ClassViewProps) {
	useReturnToPrimes();
	return (
		<div class={classes("lesson", students.length <= FEW_STUDENTS && "gathering")}>
			<section class="join" aria-label="How to join">
				{url !== null && <QrCode text={url} />}
				<div>
					{url !== null && (
						<>
							<p class="soft">Join in your browser</p>
							<p class="address">
								<VisitorsLink url={url} />
							</p>
						</>
					)}
					<p class="soft">{url === null ? "Join with your own program" : "or with your own program"}</p>
					<code class={classes(url === null && "address")}>
						{invitation} <span>{'-- python3 node.py "{port}" "{peers}"'}</span>
					</code>
				</div>
			</section>
			<Gossip />
			<ClassProgress students={students} />
		</div>
	);
}

/**
 * Switches the view from a rumour back to the newest prime after a delay, because the projected view
 * has no button for that.
 */
function useReturnToPrimes(): void {
	useEffect(() => {
		const timer = setTimeout(() => (network.replayedKey = NEWEST_PRIME), RUMOUR_SHOWN_SECONDS * 1_000);
		return () => clearTimeout(timer);
	}, [network.replayedKey, network.rumours.at(-1)?.msg_id]);
}
