// `npm run verify -- events`: runs any number of seeds of the test of ordinary events (run-seed.ts),
// a fault at each of the last steps of a test (last-steps.ts), or many daemons on a LAN (lan.ts).
// The exit code is 0 if all hold, 1 if one does not, and 2 if they cannot run.
import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { ROOT } from "../helpers/daemon-process.ts";
import { labSkipReason } from "../helpers/network-lab.ts";
import { STUDENT_EVENTS } from "./assignment/events.ts";
import { daemonOf, MAX_PARTITIONS, runLan, SERF } from "./lan.ts";
import { assignmentSkipReason, eventsSkipReason, runSeed } from "./run-seed.ts";
import { EVENT_NAMES } from "./schedule.ts";
import { MODES } from "./site.ts";
import { EXPONENTS, hitLastSteps, lastStepsSkipReason } from "./last-steps.ts";

const USAGE = `usage: npm run verify -- events [OPTIONS]
  --seeds 1-30   the seeds, as numbers or ranges with commas
  --at-once 6    how many run at the same time
  --clone DIR    another built clone whose program is tested
  --mode NAME    ${MODES.join(", ")}; by default the seed decides
  --events 12    how many events to draw, or a list such as kill@Bob,logout, out of:
                 ${EVENT_NAMES.join(", ")}
  --mode assignment
                 a student with a correct solution, whose events, such as kill@5001, are:
                 ${Object.keys(STUDENT_EVENTS).join(", ")}
  --last-steps kill|absent-disk
                 in place of seeds: this fault at each file operation after a test's last squaring
  --lan 40       in place of seeds: 4 to 250 daemons on one LAN, with these options:
  --partitions 5 how often it is split, at most ${MAX_PARTITIONS}
  --campus       its addresses are public ones
  --serf         agents of the installed serf take the place of the daemons`;

const { values } = parseArgs({
	options: {
		seeds: { type: "string", default: "1-30" },
		"at-once": { type: "string", default: "6" },
		clone: { type: "string", default: ROOT },
		mode: { type: "string" },
		events: { type: "string", default: "12" },
		"last-steps": { type: "string" },
		lan: { type: "string" },
		partitions: { type: "string", default: "5" },
		campus: { type: "boolean", default: false },
		serf: { type: "boolean", default: false },
		help: { type: "boolean", default: false },
	},
});
const waiting = values.seeds.split(",").flatMap((range) => {
	const [first = 0, last = first] = range.split("-").map(Number);
	return Array.from({ length: last - first + 1 }, (_, index) => first + index);
});
const givenMode = [...MODES, "assignment" as const].find((mode) => mode === values.mode);
const fault = (["kill", "absent-disk"] as const).find((name) => name === values["last-steps"]);
const clone = resolve(values.clone);
const atOnce = Number(values["at-once"]);
const isUnderstood = waiting.length > 0 && atOnce >= 1 && givenMode === values.mode && fault === values["last-steps"];
const lan = { size: Number(values.lan), partitions: Number(values.partitions), isCampus: values.campus };
const isLanUnderstood =
	values.lan === undefined || (lan.size >= 4 && lan.size <= 250 && lan.partitions <= MAX_PARTITIONS);
const refusal = values.help || !isUnderstood || !isLanUnderstood ? USAGE : skipReason();
if (refusal !== undefined) {
	process.stderr.write(`${refusal}\n`);
	process.exit(2);
}

const events = /^\d+$/.test(values.events) ? Number(values.events) : values.events.split(",");
const counts = { passed: 0, failed: 0 };
if (values.lan !== undefined) await runWholeLan();
else if (fault === undefined) await Promise.all(Array.from({ length: atOnce }, runWaitingSeeds));
else await hitAllLastSteps();
process.stdout.write(`${counts.passed} passed, ${counts.failed} failed\n`);
process.exitCode = counts.failed === 0 ? 0 : 1;

function skipReason(): string | undefined {
	if (values.serf && spawnSync("serf", ["version"]).error !== undefined) return "there is no serf here";
	if (givenMode === "assignment") return assignmentSkipReason();
	if (values.lan !== undefined) return labSkipReason();
	return fault === undefined ? eventsSkipReason() : lastStepsSkipReason();
}

async function runWholeLan(): Promise<void> {
	const faults = await runLan({ ...lan, program: values.serf ? SERF : daemonOf(clone) });
	for (const each of faults) process.stdout.write(`FAULT ${each}\n`);
	counts[faults.length === 0 ? "passed" : "failed"]++;
}

async function hitAllLastSteps(): Promise<void> {
	for (const command of ["work", "run"] as const) {
		for (const exponent of Object.values(EXPONENTS)) {
			const { hits, faults } = await hitLastSteps({ command, exponent, fault: fault!, clone, atOnce });
			counts.passed += hits - faults.length;
			counts.failed += faults.length;
			process.stdout.write(
				`${command}, M${exponent}: ${hits} operations\n${faults.map((each) => `FAULT ${each}\n`).join("")}`,
			);
		}
	}
}

async function runWaitingSeeds(): Promise<void> {
	for (let seed = waiting.shift(); seed !== undefined; seed = waiting.shift()) {
		const mode = givenMode ?? MODES[seed % MODES.length]!;
		const startedAt = performance.now();
		const failure = await runSeed({ seed, mode, events, clone, checksTimes: true });
		const seconds = Math.round((performance.now() - startedAt) / 1_000);
		counts[failure === "" ? "passed" : "failed"]++;
		process.stdout.write(`seed ${seed} (${mode}, ${seconds} s) ${failure === "" ? "holds" : `fails:\n${failure}`}\n`);
	}
}
