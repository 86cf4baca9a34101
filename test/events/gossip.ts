// What must hold for the gossip itself. The shared search would hide its faults, since every node also
// learns the primes from the journals. The expected finders come from the rules, not from any node.
import { PlainPeer } from "../helpers/plain-peer.ts";
import { PRIMES } from "./arithmetic.ts";
import type { Machine } from "./machine.ts";
import type { Site } from "./site.ts";

/** Each node tests a prime this small itself, so there are no witnesses. */
const SMALL_PRIME = 107;
/** These are no ports, so the nodes do not try to dial them. */
const PLAIN_IDS = [70_002, 70_001, 70_003];

/** Before their life begins, all nodes find the same prime while they are apart. The lowest id wins. */
export async function checkTieOfNodes(site: Site): Promise<void> {
	const { from, to, nodes } = site;
	const repairs = nodes.map((node) => site.dropPackets(site.othersThan(node), [node]));

	Object.assign(site, { from: SMALL_PRIME, to: SMALL_PRIME });
	await Promise.all(nodes.map((node) => node.start()));
	await site.expect("each node has found the prime", () => nodes.every((node) => node.hasLogged("prime found")));
	for (const repair of repairs) repair();
	await expectLargest(site, nodes, SMALL_PRIME, Math.min(...nodes.map(({ port }) => port)));

	await Promise.all(nodes.map((node) => node.stop()));
	Object.assign(site, { from, to });
}

/** A rumour is never repeated, so only forwarding spreads it. */
export async function checkForwarding(site: Site): Promise<void> {
	// The centre of a star would reach all nodes directly.
	const origin = site.nodes[site.mode === "star" ? 1 : 0]!;
	await site.expectLinks();
	await fetch(`http://${origin.address}:${origin.httpPort}/rumour`, { method: "POST" });
	await site.expectNone(async () => {
		const started = origin.logOfThisRun.find(({ msg }) => msg === "rumour started")!;
		const copies = site
			.othersThan(origin)
			.map(({ logOfThisRun: log }) =>
				log.find(
					({ msg, originator, msg_id }) =>
						msg === "gossip" && originator === started.node && msg_id === started["msg_id"],
				),
			);
		if (copies.includes(undefined)) return ["a rumour does not reach all nodes"];
		return copies.some((copy) => String(copy!["sent_to"]) !== "") ? [] : ["no node forwards a rumour"];
	});
}

/** A node that joins after everything has happened gets the results, the prime and its finder. */
export async function checkNewcomer(site: Site): Promise<void> {
	const { newcomer } = site;
	const founder = site.nodes[0]!;
	const { biggest_prime: exponent, biggest_prime_sender: finder } = (await founder.state())!;

	// The members may sign further batches while the newcomer starts.
	const batches = batchesOf(founder);
	await newcomer.build();
	await newcomer.start();
	await expectLargest(site, [newcomer], exponent, finder);

	await site.expect("the newcomer has all results", () => batchesOf(newcomer).isSupersetOf(batches));
	await newcomer.stop();
}

/** The signatures of all batches in the node's database. */
function batchesOf(node: Machine): Set<string> {
	return new Set(node.query<{ sig: string }>("SELECT sig FROM pages").map(({ sig }) => sig));
}

/** Plain peers announce the same prime to different nodes. The lowest id is neither first nor last. */
export async function checkPlainPeers(site: Site): Promise<void> {
	const exponent = PRIMES.find((each) => each > 2 * site.from)!;
	const listener = await PlainPeer.dial(site.nodes[0]!.port, Math.max(...PLAIN_IDS) + 1);
	await listener.ping();

	for (const [index, id] of PLAIN_IDS.entries()) {
		const peer = await PlainPeer.dial(site.nodes[index]!.port, id);
		await peer.ping();

		const prime = peer.send("PRIME", { data: exponent, ttl: 2 });
		if (index === 0) {
			const { ttl } = await listener.copyOf(prime);
			if (ttl !== prime.ttl - 1) site.fault(`a plain peer gets a PRIME with ttl ${ttl} after one hop`);
		}

		await peer.ping();
		await expectLargest(site, site.nodes, exponent, Math.min(...PLAIN_IDS.slice(0, index + 1)));
		if (site.faults.length > 0) return;
	}
}

function expectLargest(site: Site, nodes: readonly Machine[], exponent: number, finder: number): Promise<void> {
	const expected = `M${exponent} by ${finder}`;
	return site.expectNone(async () => {
		const states = await Promise.all(nodes.map((node) => node.state()));
		const stated = states.map((state) => `M${state?.biggest_prime} by ${state?.biggest_prime_sender}`);
		return stated.every((each) => each === expected) ? [] : [`not ${expected}: ${stated.join(" | ")}`];
	});
}
