/** @module-tag rounds */
// Nodes that are restarted during or after a shared search, and that exit when the range is done.
// test/end-to-end/storage/kills.live.test.ts kills a real node with a real database.
import { expect, it } from "vitest";
import { seedsOf } from "./seeds.ts";
import { SharedNetwork } from "./shared-network.ts";
import type { SimulatedDaemon } from "./simulated-daemon.ts";

const seeds = seedsOf(1, 5, 50);

function createPair(seed: number) {
	const network = new SharedNetwork({ seed, nodes: 2, from: 20_000, to: 20_600, secondsPerTest: 2 });
	const [first, second] = network.daemons as [SimulatedDaemon, SimulatedDaemon];
	return { network, first, second };
}

it.for(seeds)("a killed node continues, and both nodes exit with the same results (seed %i)", (seed) => {
	const { network, first, second } = createPair(seed);
	for (const daemon of network.daemons) daemon.options = { ...daemon.options, exitsWhenDone: true };

	const { key } = second;
	network.start();
	network.run(network.random.between(10_000, 20_000));
	expect(second.core.shared!.parts.termination.isFinished).toBe(false);

	second.down(true);
	network.run(network.random.between(0, 3_000));
	second.up();
	network.run(300_000);
	expect([first.isUp, second.isUp]).toEqual([false, false]);
	expect(second.key).toBe(key);

	network.expectCorrectResults(network.daemons);
	network.expectSameDatabases();
});

it.for(seeds)("a node without workers gets all results, keeps them, and exits with them (seed %i)", (seed) => {
	const { network, first: searcher, second: watcher } = createPair(seed);
	searcher.up();
	network.runUntilResolved(300_000, [searcher]);
	watcher.options = { ...watcher.options, workers: 0 };
	watcher.up();
	network.runUntilResolved(60_000);

	network.expectCorrectResults([watcher]);
	watcher.stop();
	watcher.options = { ...watcher.options, exitsWhenDone: true };
	watcher.up();
	network.run(30_000);
	expect(watcher).toMatchObject({ isUp: false, tests: 0 });
	network.expectCorrectResults([watcher]);
});
