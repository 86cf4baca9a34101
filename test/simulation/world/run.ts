// `npm run simulate -- --worlds N` runs the worlds of N seeds, from --seed on, and prints those
// that fail. `--worlds 1 --seed N` prints everything that happens in one world, with the log of
// each node.
import { World } from "./world.ts";

export function runWorlds(firstSeed: number, count: number): void {
	let failed = 0;
	for (let seed = firstSeed; seed < firstSeed + count; seed++) {
		try {
			(count === 1 ? watchedWorld(seed) : new World(seed)).run();
		} catch (error) {
			failed++;
			const { message, stack } = error as Error;
			console.log(`seed ${seed}: ${count === 1 ? stack : message.replaceAll(/\s+/g, " ").slice(0, 240)}`);
		}
	}

	const { user, system } = process.cpuUsage();
	console.log(
		`${count} worlds, ${failed} failed, ${((user + system) / 1_000 / count).toFixed(0)} ms of processor time each`,
	);
	if (failed > 0) process.exitCode = 1;
}

function watchedWorld(seed: number): World {
	const world = new World(seed, console.log);
	for (const { daemon } of world.machines) {
		daemon.onOutput = (output) => {
			const prefix = `${(world.clock.now / 1_000).toFixed(3)}     ${daemon.port}`;
			if (output.type === "event") {
				console.log(prefix, output.event, JSON.stringify(output.facts));
			} else if (output.type === "test" || output.type === "cancel" || output.type === "check") {
				console.log(prefix, output.type, output.exponent);
			}
		};
	}
	return world;
}
