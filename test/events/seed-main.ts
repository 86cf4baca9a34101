// The process that runs one seed, inside the namespaces that run-seed.ts has created. It prints what
// happens, and writes its findings to outcome.json in its folder.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ResultLine } from "./arithmetic.ts";
import { checkForwarding, checkNewcomer, checkPlainPeers, checkTieOfNodes } from "./gossip.ts";
import { checkQuickHealing, checkRedialAfterRestart } from "./healing.ts";
import { shell } from "./machine.ts";
import { checkAlerts, checkResults, checkWarnings, checkWork, disagreements } from "./promises.ts";
import type { SeedOptions } from "./run-seed.ts";
import { liveThrough, planEvents } from "./schedule.ts";
import { checkDeparture, checkSilence } from "./silence.ts";
import { type Mode, Site } from "./site.ts";

const { folder, seed, mode, events, clone, checksTimes }: SeedOptions & { folder: string; mode: Mode } = JSON.parse(
	process.argv[2]!,
);
// The end of this process ends all others in its namespaces, so none outlives the test.
process.stdin.on("end", () => process.exit(1)).resume();

const site = new Site(folder, mode, [process.execPath, join(clone, "bin", "gimps-node.js")]);
const planned = planEvents(site, seed, events);
const results: ResultLine[] = [];

async function start(): Promise<void> {
	for (const { name, machine } of planned) machine.hasOwnClock ||= name === "clock";
	await site.build();
	if (mode === "chain") await checkTieOfNodes(site);
	site.addWork(site.work);
	await Promise.all(site.machines.map((machine) => machine.start()));
	await site.expectLinks();
}

/** Only the nodes that need the whole range or more speed are restarted, since that could hide a fault. */
async function finishRange(): Promise<void> {
	site.note("the events are over, and all nodes are linked");
	site.isThrottled = false;

	for (const node of site.nodes) {
		const { to, left } = (await node.state())!.search;
		if (to === site.to && (left === 0 || !site.hasLongTests)) continue;
		await node.stop();
		await node.start();
	}
	await site.expectNone(() => disagreements(site));
}

const steps = [
	start,
	() => liveThrough(site, planned),
	() => site.expectLinks(),
	finishRange,
	() => checkSilence(site),
	async () => results.push(...(await checkResults(site)), ...(await checkWork(site))),
	() => checkForwarding(site),
	() => checkNewcomer(site),
	// A club lets no plain peer in.
	...(site.isClub ? [] : [() => checkPlainPeers(site)]),
	...(site.isClub || checksTimes !== true ? [] : [() => checkQuickHealing(site)]),
	// The nodes of a chain or a star have --links 0, and so dial no former peer.
	...(mode === "chain" || mode === "star" ? [] : [() => checkRedialAfterRestart(site)]),
	// Only the members of a club publish that they leave.
	...(site.isClub ? [() => checkDeparture(site)] : []),
	() => Promise.all(site.machines.map((machine) => machine.stop())),
];
for (const step of steps) {
	if (site.faults.length === 0) await step().catch((error: Error) => site.fault(String(error.stack)));
}
checkWarnings(site);
if (checksTimes === true) checkAlerts(site);
if (site.faults.length > 0) {
	for (const node of site.nodes) {
		writeFileSync(join(node.home, "state.json"), JSON.stringify((await node.state()) ?? null));
	}
	// The disks disappear with the namespaces.
	for (const { mountPoint, home } of [...site.machines, site.newcomer]) {
		shell(`cp -a ${mountPoint} ${home}/copy-of-disk || true`);
	}
}
writeFileSync(join(folder, "outcome.json"), JSON.stringify({ faults: site.faults, results }));
process.exit();
