// A few seeds of the test of ordinary events (run-seed.ts). Their events are chosen, so that each kind
// of trouble occurs in a short run. `npm run verify -- events` draws them at random.
import { describe, test } from "vitest";
import { ROOT } from "../helpers/daemon-process.ts";
import { eventsSkipReason, runSeed } from "./run-seed.ts";
import { skipFor } from "../helpers/skip.ts";

const skipReason = eventsSkipReason();

describe.concurrent("real daemons live through ordinary events", skipFor(skipReason), () => {
	test.for([
		[
			1,
			"plain",
			"leave-unstored@Bob,broken-pipe@Ada,logout@Bob,absent-disk@Cem,recreate@Dee,held-terminal@Eve,kill@Eve",
		],
		[2, "club", "restore@Ada,new-addresses,absent-disk@Eve,logout@Eve,pause@Eve"],
		[
			3,
			"one-name",
			"full-disk@Ada,slow-link@Ada,clock@Bob,kill@Cem,suspend@Dee,held-terminal@Cem,partition@Dee,full-disk@Eve",
		],
		[4, "chain", "lossy-link@Cem,restore@Ada"],
	] as const)("seed %i, %s", { timeout: 900_000 }, async ([seed, mode, events], { expect }) => {
		expect(await runSeed({ seed, mode, events: events.split(","), clone: ROOT })).toBe("");
	});
});
