// The parts of a node's card (nodes.tsx) that show its state, as GET /state reports it: a summary
// at the top, and further fields at the bottom.
import { describeMissingPeers } from "../../daemon/state/describe/addresses.ts";
import { describeStage, formatShare, longTests } from "../../daemon/state/describe/running-tests.ts";
import { describeActivity } from "../../daemon/state/describe/summary.ts";
import type { Standing } from "../../daemon/state/node-state.ts";
import type { ShownState } from "../../daemon/state/reading.ts";
import { useClipboard } from "../common/clipboard.ts";
import { formatClock, formatDuration, formatInt, nowSeconds, plural, timeSince, truncate } from "../common/format.ts";
import { Mersenne } from "../common/ui.tsx";
import { network } from "../model/network.ts";
import type { NodeRecord } from "../model/node-record.ts";

const MAX_FIELD_LENGTH = 400;
const SHOWN_KEY_LENGTH = 8;
/** How far a node trusts a key, by the name that its state uses. */
const TRUST_LABELS: Readonly<Record<Standing | "unknown", string>> = {
	unknown: "unknown",
	own: "own",
	known: "trusted",
	stranger: "untrusted",
	wrong: "rejected",
	forked: "rejected for a fork",
};
/** A peer is shown as stale once it has been silent for this fraction of the eviction timeout. */
const STALE_THRESHOLD = 0.7;

/** The node's largest prime, its tests, its peers, and the claims that it has not verified. */
export function StateSummary({ node, state }: { readonly node: NodeRecord; readonly state: ShownState }) {
	const finder = state.biggest_prime_sender === state.id ? "this node" : network.nameOf(state.biggest_prime_sender);
	const maxTests = Math.max(1, state.search.workers);
	// Short tests change too fast to be read.
	const tests = longTests(state).length === 0 ? [] : state.search.testing.slice(0, maxTests);
	const claims = state.unverified.map(
		({ exponent, originator }) => `${formatInt(exponent)} (by ${network.nameOf(originator)})`,
	);
	return (
		<dl class="facts">
			<dt>Largest</dt>
			<dd>
				<Mersenne exponent={state.biggest_prime} />{" "}
				<span class="soft">{`(${plural(state.biggest_prime_digits, "digit")}), found by ${finder}`}</span>
			</dd>
			<dt>Tests</dt>
			<dd style={{ minHeight: `${1.5 * maxTests}em` }}>
				{tests.length === 0 && <span class="soft">{describeActivity(state, nowSeconds()).brief}</span>}
				{tests.map((test) => (
					<div key={`${test.purpose} ${test.exponent}`} class="test wrap">
						<Mersenne exponent={test.exponent} />
						<span class="soft">{`${describeStage(test)}, ${formatDuration(test.to_go)} to go`}</span>
						<progress value={test.done} aria-label={`Test of exponent ${test.exponent}`} />
					</div>
				))}
			</dd>
			{state.search.proof_checks.length > 0 && [<dt>Proofs</dt>, <dd>{proofChecks(state)}</dd>]}
			<dt>Peers</dt>
			<dd>
				{peerList(node, state)}
				{describeMissingPeers(state).map((line) => (
					<p key={line} class="small soft missing-peer">
						Not connected to {line}
					</p>
				))}
			</dd>
			{claims.length > 0 && [<dt>Claims</dt>, <dd>not verified here: {claims.join(", ")}</dd>]}
		</dl>
	);
}

function proofChecks({ search }: ShownState) {
	return search.proof_checks.map(({ exponent, done, to_go: toGo }) => (
		<div key={exponent} class="test wrap">
			<Mersenne exponent={exponent} />
			<span class="soft">{`${formatShare(done)} checked, ${formatDuration(toGo)} to go`}</span>
			<progress value={done} aria-label={`Proof verification for exponent ${exponent}`} />
		</div>
	));
}

/**
 * Lists each peer with the age of its last message, and then the peers that were evicted recently.
 */
function peerList({ name, evictedPeers }: NodeRecord, { peers, ways: links, stale_after: timeout }: ShownState) {
	const current = [...peers.keys()].toSorted((a, b) => a - b);
	const evicted = evictedPeers.toSorted((a, b) => a - b);
	return (
		<ul class="peers wrap" aria-label={`Peers of ${name}`}>
			{current.length + evicted.length === 0 && <li class="soft">none yet</li>}
			{current.map((peer) => {
				const age = Math.max(0, nowSeconds() - peers.get(peer)!);
				const link = links.get(peer);
				const title = [String(peer), link?.text, link?.key && `key ${link.key}`].filter(Boolean).join(", ");
				return (
					<li key={peer} class={age > STALE_THRESHOLD * timeout ? "stale" : ""} data-peer={peer} title={title}>
						{network.nameOf(peer)} {link?.isFar && link.text} <span class="age">{Math.floor(age)} s</span>
					</li>
				);
			})}
			{evicted.map((peer) => (
				<li key={`gone ${peer}`} class="soft" data-gone={peer}>
					<s>{network.nameOf(peer)}</s> evicted
				</li>
			))}
		</ul>
	);
}

/**
 * A collapsed section: the node's key, its trust in other keys, some counters, and the fields of
 * its state that the dashboard has no view for.
 */
export function MoreFields({ state }: { readonly state: ShownState }) {
	const { isCopied, copy } = useClipboard();
	const { standing, isShared, tests_done, checks_done, squarings_done, workers } = state.search;
	const fields = [...state.further];
	if (state.started > 0) fields.push(["started", `${formatClock(state.started)}, ${timeSince(state.started)} ago`]);
	fields.push(...Object.entries({ tests_done, squarings_done, workers }));
	const otherKeys = standing.filter((key) => key.state !== "own");
	const checkPercent = tests_done === 0 ? 0 : (100 * checks_done) / tests_done;
	return (
		<details class="small">
			<summary>More fields</summary>
			{state.key !== "" && (
				<p class="own-key">
					key <code title={state.key}>{state.key.slice(0, SHOWN_KEY_LENGTH)}</code>{" "}
					<button onClick={() => copy(state.key)} aria-label={`Copy key of ${state.name}`}>
						{isCopied ? "Copied" : "Copy key"}
					</button>
				</p>
			)}
			{isShared && (
				<ul class="keys" aria-label={`Keys known to ${state.name}`} tabIndex={otherKeys.length > 4 ? 0 : undefined}>
					{otherKeys.map((key) => (
						<li key={key.key} class={key.state}>
							<code>{key.key}</code> {TRUST_LABELS[key.state]}
							{key.state === "stranger" && `, ${key.confirmed} of ${key.confirmed_needed} results confirmed`}
							{key.pages === 1 ? ", 1 batch" : `, ${formatInt(key.pages)} batches`}
						</li>
					))}
				</ul>
			)}
			{isShared && (
				<p>{`${checkPercent.toFixed(checkPercent < 10 ? 1 : 0)} % of its tests checked other nodes' results.`}</p>
			)}
			<dl>
				{fields.map(([name, value]) => (
					<div key={name}>
						<dt>{name.slice(0, 60)}</dt>
						<dd>{truncate(typeof value === "string" ? value : JSON.stringify(value), MAX_FIELD_LENGTH)}</dd>
					</div>
				))}
			</dl>
		</details>
	);
}
