// The process that runs one seed of the mode "assignment", inside the namespaces of run-seed.ts. A student with a
// correct solution lives through random events. The code must never be blamed, and after the events the nodes must be
// fully connected, with nothing red or orange on the page or in the terminal. Odd seeds use Python, and
// multiples of 3 use hard mode.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../../src/simulation/random.ts";
import { until } from "../../helpers/until.ts";
import { shell } from "../machine.ts";
import type { SeedOptions } from "../run-seed.ts";
import { EDITS, STUDENT_EVENTS } from "./events.ts";
import { NODES, Student } from "./student.ts";

const MAX_GAP_MS = { edit: 15_000, outage: 4_000 };
const LOOK_INTERVAL_MS = 500;

const { folder, seed, events, clone }: SeedOptions & { folder: string } = JSON.parse(process.argv[2]!);
// The end of this process ends all others in its namespaces, so none outlives the test.
process.stdin.on("end", () => process.exit(1)).resume();
const student = new Student(folder, seed % 2 === 1 ? "py" : "js", seed % 3 === 0);

function note(text: string): void {
	process.stdout.write(`${new Date().toISOString()} ${text}\n`);
}

/** Edits happen one after another, and so do outages, but the two overlap. */
async function liveThroughEvents(): Promise<void> {
	const plan = new SeededRandom(seed);
	const names = Object.keys(STUDENT_EVENTS);
	const texts = typeof events === "number" ? Array.from({ length: events }, () => plan.pick(names)) : events;
	const latest = { edit: Promise.resolve(), outage: Promise.resolve() };
	for (const text of texts) {
		const [name = "", node = plan.pick(NODES)] = text.split("@");
		if (!names.includes(name)) throw new Error(`the mode assignment has no event ${name}`);

		const random = new SeededRandom(plan.integer(0, 2 ** 31));
		const kind = name in EDITS ? "edit" : "outage";
		const happen = async (): Promise<void> => {
			await sleep(random.between(0, MAX_GAP_MS[kind]));
			note(`${name}@${node}`);
			await STUDENT_EVENTS[name]!({ student, node: Number(node), random });
			note(`  end of ${name}@${node}`);
		};
		latest[kind] = latest[kind].then(happen);
	}

	await Promise.all(Object.values(latest));
}

async function untilHealed(): Promise<void> {
	await until("the nodes are fully connected", async () => {
		const health = await student.page.locator(".health").innerText();
		if (health.includes("4 nodes, fully connected")) return true;
		// Nodes learn of each other only from PRIMEs, and the short search may be over.
		for (const node of NODES) await student.press(`${node}/rumour`);
		await sleep(2_000);
		throw new Error(health);
	});
	await until("nothing is red or orange", async () => {
		const alarms = await student.alarms();
		if (alarms.length > 0) throw new Error(alarms.join(" | "));
		return true;
	});
}

async function live(): Promise<string[]> {
	await student.untilPassed();
	await liveThroughEvents();
	await student.untilPassed();
	await untilHealed();
	return [];
}

async function untilBlamed(): Promise<string[]> {
	for (;;) {
		const alarms = await student.falseAlarms();
		if (alarms.length > 0) return [...new Set(alarms)].map((text) => `false alarm: ${text}`);
		await sleep(LOOK_INTERVAL_MS);
	}
}

shell("ip link set lo up");
await student.start([process.execPath, join(clone, "bin", "gimps-node.js")]);
const faults = await Promise.race([live(), untilBlamed()]).catch((error: Error) => [error.message]);
if (faults.length > 0) {
	note("a fault: see terminal.txt and page.png");
	writeFileSync(join(folder, "terminal.txt"), student.terminal);
	await student.page.screenshot({ path: join(folder, "page.png") });
}
writeFileSync(join(folder, "outcome.json"), JSON.stringify({ faults, results: [] }));
process.exit();
