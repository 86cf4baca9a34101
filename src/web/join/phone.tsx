// What a visitor sees after joining: their node among its neighbours, its work, and how the network's primes compare
// with the records of history. The whole screen changes colour when a broadcast (a new prime or a test "rumour") passes
// through, so a room full of phones shows how it spreads.
import type { ComponentChild } from "preact";
import { useEffect, useState } from "preact/hooks";
import { RUMOUR_EXPONENT } from "../../status/finds.ts";
import { Invitation, QrCode, VisitorsLink } from "../audience/invitation.tsx";
import { HISTORY, latestRecordReached, TIMED_EXPONENT } from "../audience/records.tsx";
import { formatDuration, formatElapsed, formatInt, joinNames } from "../common/format.ts";
import { Mersenne, useRedraw } from "../common/ui.tsx";
import type { BrowserNode } from "./browser-node.ts";
import { Neighbours } from "./neighbours.tsx";
import { countFinds } from "./node-status.ts";
import { Moved, Stopped } from "./stopped.tsx";
import type { PassingBroadcast } from "./passing-broadcast.ts";

const FLASH_MS = 2_500;
/** How long the headline describes a broadcast after it has passed through. */
const HEADLINE_MS = 8_000;

export function Phone({ node }: { readonly node: BrowserNode }) {
	node.onChange = useRedraw();
	const { peers, broadcast } = node.status;
	const url = new URL(".", location.href).href;
	const isFlashing = useIsRecent(broadcast?.key, FLASH_MS);
	const isRecent = useIsRecent(broadcast?.key, HEADLINE_MS);

	if (node.status.hasMoved) return <Moved />;
	if (node.crash !== null) {
		return (
			<Stopped title="Your node has stopped" button="Reload">
				{`This is a problem with gimps-node or the browser, not something you did. The error was: ${node.crash}`}
			</Stopped>
		);
	}

	const colourClass = broadcast?.exponent === RUMOUR_EXPONENT ? "rumour" : "prime";
	const [title, caption] =
		broadcast !== null && isRecent && peers.length > 0 ? headlineOf(broadcast, node) : greetingOf(node);
	return (
		<main class={isFlashing ? `phone ${colourClass}` : "phone"}>
			<div class="headline" role="status">
				<h1>{title}</h1>
				<p class="caption">{caption}</p>
			</div>
			<Neighbours node={node} broadcast={isRecent ? broadcast : null} />
			<div class="actions">
				<button class="main" disabled={peers.length === 0} onClick={() => node.startRumour()}>
					Start a rumour
				</button>
				<Invitation button="Invite others" title="Ask them to scan this">
					<QrCode text={url} />
					<p>
						Or they can open <VisitorsLink url={url} />.
					</p>
				</Invitation>
			</div>
			<p class="soft small">
				Keep the screen on and this page open, or your node stops.
				{node.knowsBattery && " Its tests pause when the battery is low."}
			</p>
			<Work node={node} />
			<Comparison node={node} />
		</main>
	);
}

/** A hook that returns true for `durationMs` after each change of `key`. */
function useIsRecent(key: string | undefined, durationMs: number): boolean {
	const [expiredKey, setExpiredKey] = useState<string>();
	useEffect(() => {
		const timer = setTimeout(() => setExpiredKey(key), durationMs);
		return () => clearTimeout(timer);
	}, [key]);
	return key !== undefined && key !== expiredKey;
}

function greetingOf(node: BrowserNode): readonly [title: string, caption: string] {
	const { peers, isStorageFailing } = node.status;
	if (node.isolation === "not started") {
		return ["Your node has not started yet", "If this persists, close any other gimps-node tabs and reload."];
	}

	if (peers.length === 0 && node.isolation === "server gone") {
		return [
			"The server is unreachable",
			"It has stopped, or this device has left its network. Your node rejoins as soon as it can.",
		];
	}

	if (peers.length === 0 && node.isolation === "refused") {
		return ["The server refused the connection", "It may be full. Your node will keep trying."];
	}

	if (isStorageFailing) {
		return [
			"Your results cannot be saved",
			"Reload this page. If that does not help, free up some storage on this device.",
		];
	}

	const neighbours = joinNames(peers.map((id) => node.nameOf(id)));
	const caption = `This device is a node in a peer-to-peer network. Its neighbours: ${neighbours}.`;
	return [`Hello, ${node.name}`, peers.length === 0 ? "Your node is looking for its neighbours." : caption];
}

function headlineOf(broadcast: PassingBroadcast, node: BrowserNode): readonly [title: string, caption: ComponentChild] {
	const { exponent, originator, from, sentTo } = broadcast;
	const receivers = joinNames(sentTo.map((id) => node.nameOf(id)));
	const passedOn =
		sentTo.length === 0 ? "There was no one to forward it to." : `You told ${receivers}, and they will pass it on.`;
	if (exponent === RUMOUR_EXPONENT) {
		return [from === null ? "You started a rumour" : `${node.nameOf(from)} told you a rumour`, passedOn];
	}

	const prime = <Mersenne exponent={exponent} />;
	if (from === null) {
		return ["You found a prime", [prime, " is prime. The others do not take your word for it: each one checks it."]];
	}

	return [`${node.nameOf(originator)} found a prime`, [prime, `. ${node.nameOf(from)} told you. ${passedOn}`]];
}

/**
 * Shows a historic prime, and how long this device took to test it. It is the latest historic prime that the device
 * found during this visit, or else the one used as a benchmark.
 */
function Comparison({ node }: { readonly node: BrowserNode }) {
	const { primes, benchmarkSeconds } = node.status;
	const ownFind = primes.findLast(
		(prime) => prime.isOwnFind && prime.seconds !== null && HISTORY.some(({ exponent }) => exponent === prime.exponent),
	);
	const record = HISTORY.find(({ exponent }) => exponent === (ownFind?.exponent ?? TIMED_EXPONENT));
	const seconds = ownFind === undefined ? benchmarkSeconds : ownFind.seconds;
	const reached = latestRecordReached(node.largest);
	return (
		<section class="comparison" aria-label="Historical comparison">
			{record !== undefined && seconds !== null && (
				<p>
					<b class="year">{record.year}</b> <Mersenne exponent={record.exponent} />: {record.story}{" "}
					<b>{`Your device: ${seconds < 0.001 ? "less than a millisecond" : formatElapsed(seconds)}.`}</b>
				</p>
			)}
			{reached !== undefined && <p class="soft">{`Together you have reached ${reached.year}.`}</p>}
		</section>
	);
}

function Work({ node }: { readonly node: BrowserNode }) {
	const { testing, testCount, testError, isRangeDone } = node.status;
	const found = countFinds(node.status);
	const totals = testCount === 0 ? "" : ` ${formatInt(testCount)} tested${found === 0 ? "" : `, ${found} found`}.`;
	if (isRangeDone && testing === null) return <p class="work">{`The range is done.${totals}`}</p>;
	if (node.pauseReason !== "") {
		return <p class="work">{`Tests are paused because ${node.pauseReason}. Messages are still forwarded.${totals}`}</p>;
	}
	if (testError !== null) return <p class="work bad">{`This browser could not run a test: ${testError}.${totals}`}</p>;
	if (testing === null) return <p class="work">{`Your node is waiting for its next test.${totals}`}</p>;

	const timeLeft = testing.secondsToGo >= 1 ? `, ${formatDuration(testing.secondsToGo)} to go` : "";
	return (
		<p class="work">
			Your node is testing <Mersenne exponent={testing.exponent} />
			{`${timeLeft}.${totals}`}
			<progress aria-label="Test" value={testing.done} />
		</p>
	);
}
