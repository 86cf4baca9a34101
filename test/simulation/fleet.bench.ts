// `npm run bench:fleet -- JOBS [MINUTES] [SEED]` runs fleet.ts, and prints how much of the jobs' time
// was useful, and what the always-on member needed.
import { runFleet } from "./fleet.ts";

const [jobs = 200, minutes = 35, seed = 1] = process.argv.slice(2).map(Number);
const { clock, keeper, starts, useful, results, repeated, resultsAtKeeper, links, bytesPerSecond } = runFleet({
	jobs,
	minutes,
	seed,
});

function heapBytes(): number {
	// Pending events may refer to a core that has ended.
	clock.runUntil(clock.now + 2_000);
	gc!();
	const { heapUsed, arrayBuffers } = process.memoryUsage();
	return heapUsed + arrayBuffers;
}

/** What a restart as a node without a shared search frees. */
function coreBytes(): number {
	const before = heapBytes();
	keeper.down(false);
	keeper.options = { ...keeper.options, search: "alone" };
	keeper.up();
	return before - heapBytes();
}

const kb = (bytes: number): string => (bytes / 1_000).toFixed(1);
const { user, system } = process.cpuUsage();
console.log(`${jobs} jobs, ${minutes} virtual minutes, ${starts} starts: ${(100 * useful).toFixed(1)} % useful`);
console.log(`${results} results, ${repeated} tests repeated; the always-on member has ${resultsAtKeeper}`);
console.log(`its links: ${links}; the memory of its core: ${kb(coreBytes())} kB`);
console.log(`its traffic: ${kb(bytesPerSecond.other)} kB/s, and ${kb(bytesPerSecond.proofs)} kB/s of proofs`);
console.log(`processor time: ${Math.round((user + system) / 1e6)} s`);
