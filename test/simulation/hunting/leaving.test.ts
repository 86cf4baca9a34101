/** @module-tag long */
// A member runs `leave`, and finishes all its tests at about the same time. Verifying their proofs takes far longer
// than it waits. Machine.leave() checks that it takes no proof away from a peer with room.
import { expect, it } from "vitest";
import { DAY_MS } from "../../../src/search/limits.ts";
import { PROOF_EXIT_TIMEOUT_MS } from "../../../src/search/shared/termination.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { seedsOf } from "../seeds.ts";
import { HOUR_MS, Volunteers } from "./volunteers.ts";

const STEP_MS = 60_000;
const POWER = 9;

/** Runs until the member has exited. A check takes `checkHours`, and the member's tests are nearly finished. */
function leaveClub({ seed = 1, from = 5_000_000, workers = 4, checkHours = 48, isPaused = false, proofRoom = 1e10 }) {
	const world = new Volunteers(seed);
	const testMs = 2 ** POWER * checkHours * HOUR_MS;
	const options = { from, to: from + 1_000_000, testMs, power: POWER, doubleCheck: 0, proofRoom };
	const [member, ...peers] = [workers, 1, 1, 1].map((count) => world.add({ ...options, workers: count }));

	for (const machine of world.machines) {
		machine.start();
		world.run(HOUR_MS);
	}

	member.stop();
	world.run(STEP_MS);
	for (const exponent of member.saves.keys()) member.saves.set(exponent, testMs - HOUR_MS);
	member.start();
	world.run(STEP_MS);
	for (const peer of peers) peer.feed({ type: "pause", isPaused });
	member.leave();
	while (member.isOn && world.clock.now < 20 * DAY_MS) world.run(STEP_MS);

	const delivered = [...member.proofs.keys()].filter((hash) => peers.some(({ proofs }) => proofs.has(hash)));
	return { world, peers, delivered, waitedMs: world.clock.now - member.tested.at(-1).at };
}

it.for([
	{ from: 332_192_831, workers: 4, checkHours: 48 },
	{ from: 160_000_000, workers: 8, checkHours: 3 },
	...(isFullSweep ? [{ from: 160_000_000, workers: 40, checkHours: 3 }] : []),
])("all $workers proofs near $from reach the club", (options) => {
	const { delivered, waitedMs } = leaveClub(options);
	expect(delivered).toHaveLength(options.workers);
	expect(waitedMs).toBeLessThan(PROOF_EXIT_TIMEOUT_MS);
});

it("paused peers take all proofs", { tags: "quick" }, () => {
	expect(leaveClub({ workers: 8, isPaused: true }).delivered).toHaveLength(8);
});

it.for(seedsOf(1, 2, 10))("each proof is verified once, after its author has gone (seed %i)", (seed) => {
	const { world, peers } = leaveClub({ seed, workers: 8 });
	for (const peer of peers) {
		peer.crash();
		peer.start();
		world.run(STEP_MS);
	}

	world.run(30 * DAY_MS);
	const checked = peers.flatMap((peer) => peer.checked.map(({ exponent }) => exponent));
	expect({ proofs: new Set(checked).size, checks: checked.length }).toEqual({ proofs: 8, checks: 8 });
});

it("the member waits six hours for peers without room, however late the simulator's timers are", () => {
	const { delivered, waitedMs } = leaveClub({ proofRoom: 0 });
	expect(delivered).toEqual([]);
	expect(Math.round(waitedMs / HOUR_MS)).toBe(6);
});
