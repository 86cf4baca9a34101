// What must hold for the repair of a network. Ordinary events would hide a fault here, since the other
// nodes redial a restarted one, and anti-entropy spreads every prime in the end.
import { PlainPeer } from "../helpers/plain-peer.ts";
import type { Machine } from "./machine.ts";
import type { Site } from "./site.ts";

/** Known primes that are too large for a quick test, so that the nodes look them up. */
const LARGE_PRIMES = [20_996_011, 24_036_583, 25_964_951];
/** It is no port, so the nodes do not try to dial it. */
const ANNOUNCER_ID = 70_009;
/** A redial takes up to 8 s, and each of the further hops of a chain one PING interval of 5 s. */
const HEALING_SECONDS = 25;

/** The first node names no peer. If nobody can dial it after a restart, only its memory helps. */
export async function checkRedialAfterRestart(site: Site): Promise<void> {
	const first = site.nodes[0]!;
	await first.stop();

	const repair = site.dropDialsTo(first);
	await first.start();
	await site.expect(`${first.name} dials a former peer`, async () => (await first.state())!.links.length > 0);
	repair();
}

/**
 * A prime that the first node learns while it is cut off reaches all others soon after the repair. So
 * do two more that are not flooded, which anti-entropy alone could pass on only every 30 s.
 */
export async function checkQuickHealing(site: Site): Promise<void> {
	const first = site.nodes[0]!;
	const announcer = await PlainPeer.dial(first.port, ANNOUNCER_ID);
	await announcer.ping();

	const repair = site.cutOff([first]);
	await site.expect(`${first.name} is alone`, async () =>
		(await first.state())!.links.every(({ peer }) => site.nodes.every(({ port }) => port !== peer)),
	);

	for (const [round, exponent] of LARGE_PRIMES.entries()) {
		const hasPrime = async (node: Machine): Promise<boolean> => (await node.state())!.biggest_prime === exponent;
		announcer.send("PRIME", { data: exponent, ttl: 0 });
		await site.expect(`${first.name} has M${exponent}`, () => hasPrime(first));
		if (round === 0) repair();

		const haveAll = async (): Promise<boolean> => (await Promise.all(site.nodes.map(hasPrime))).every(Boolean);
		if (await site.waitFor(HEALING_SECONDS, haveAll)) continue;

		site.fault(`M${exponent} has not reached all nodes within ${HEALING_SECONDS} s`);
		break;
	}
}
