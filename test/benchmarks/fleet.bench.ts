// `npm run benchmark -- fleet JOBS [MINUTES] [PROCESSOR_SECONDS]` runs fleet.ts for that many virtual
// minutes, or until the processor time is used up. It prints how much of the jobs' time was useful,
// and what the always-on member needed.
import { runFleet } from "../simulation/fleet.ts";

const [jobs = 200, minutes = 5.5, maxCpuSeconds = 600] = process.argv.slice(2).map(Number);

function cpuSeconds(): number {
	const { user, system } = process.cpuUsage();
	return Math.round((user + system) / 1e6);
}

function isOutOfTime(virtualMs: number): boolean {
	if (virtualMs % 10_000 === 0) console.error(`${virtualMs / 1_000} virtual seconds after ${cpuSeconds()} s`);
	return cpuSeconds() >= maxCpuSeconds;
}

const { bytesPerSecond, ...fleet } = runFleet({ jobs, minutes, seed: 1, isOutOfTime });

const kb = (bytes: number): string => (bytes / 1_000).toFixed(1);
const useful = `${(100 * fleet.useful).toFixed(1)} % useful`;
console.log(`${jobs} jobs, ${(fleet.seconds / 60).toFixed(1)} virtual minutes, ${fleet.starts} starts: ${useful}`);
console.log(`${fleet.results} results, ${fleet.repeated} repeated; the always-on member has ${fleet.resultsAtKeeper}`);
console.log(`its links: ${fleet.links}`);
console.log(`its traffic: ${kb(bytesPerSecond.other)} kB/s, and ${kb(bytesPerSecond.proofs)} kB/s of proofs`);
console.log(`processor time: ${cpuSeconds()} s`);
