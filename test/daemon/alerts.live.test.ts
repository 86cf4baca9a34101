// When --on-warning runs its command. The clock is simulated, and the command is real.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { WarningAlerts } from "../../src/control/alerts.ts";
import { Isolation } from "../../src/daemon/peers/isolation.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] }));
afterEach(() => void vi.useRealTimers());

/** Each step lists the kinds of warnings that last for some minutes, or restarts the node. Returns the command's runs. */
async function runsAfter(steps: readonly (readonly [number, ...string[]] | "restart")[]): Promise<string[]> {
	const folder = temporaryFolder();
	const file = join(folder, "runs");
	let kinds: readonly string[] = [];
	const all = ["no_peers", "storage_failing", "hung", "save_failed", "computation_failed", "gave_up"];
	const read = () => ({
		texts: all.filter((kind) => kinds.includes(kind)).map((kind) => `$(${kind})`),
		counts: Object.fromEntries(all.map((kind) => [kind, Number(kinds.includes(kind))])),
	});

	// The command fails on purpose, which shows when it has ended. The last step makes sure that it runs at least once.
	let ends = 0;
	const command = `echo "$GIMPS_WARNING_KIND $GIMPS_WARNING" >> ${file}; exit 1`;
	const start = () => new WarningAlerts({ command, folder, read, onFailure: () => ends++ });
	let alerts = start();
	alerts.start();
	for (const step of [...steps, [3, "gave_up"] as const]) {
		if (step === "restart") {
			alerts.stop();
			(alerts = start()).start();
		} else {
			kinds = step.slice(1) as string[];
			vi.advanceTimersByTime(60_000 * step[0]);
		}
	}
	alerts.stop();

	const runs = (): string[] => (existsSync(file) ? readFileSync(file, "utf8").trim().split("\n") : []);
	vi.useRealTimers();
	await expect.poll(() => runs().includes("gave_up $(gave_up)") && ends === runs().length).toBe(true);
	return runs().filter((line) => !line.startsWith("gave_up"));
}

const HUNG = "hung $(hung)";
const NO_PEERS = "no_peers $(no_peers)";
test.for<[string, Parameters<typeof runsAfter>[0], string[]]>([
	["a short warning", [[1, "hung"], [1], [1, "hung"]], []],
	["a peer's reboot", [[9, "no_peers"]], []],
	["a lost club", [[600, "no_peers"]], [NO_PEERS]],
	[
		"a hung worker that is then killed",
		[
			[3, "hung", "computation_failed"],
			[57, "computation_failed"],
		],
		[HUNG],
	],
	[
		"a full disk",
		[
			[20, "storage_failing"],
			[60, "storage_failing", "save_failed"],
		],
		["storage_failing $(storage_failing)"],
	],
	["a warning that clears and returns", [[3, "hung"], [3], [3, "hung"]], [HUNG, HUNG]],
	["a restart loop", [[3, "hung"], "restart", [20], [3, "hung"], "restart", [20], [3, "hung"]], [HUNG]],
	["a warning that returns long after a restart", [[3, "hung"], "restart", [61], [3, "hung"]], [HUNG, HUNG]],
])("%s", async ([, steps, runs]) => {
	expect(await runsAfter(steps)).toEqual(runs);
});

test.for([
	[50, {}, []],
	[600, {}, ["peer-away"]],
	[600, { has_left: true }, []],
	[600, { source: "remembered" }, []],
] as const)("a peer that is away for %i s (%j) gives the warnings %j", ([seconds, fields, expected]) => {
	const address = { address: "lab2:5001", source: "configured", state: "failed", cause: "refused", ...fields };
	const events: string[] = [];
	const state = () => ({ awake: true, addresses: [address] }) as never;
	const isolation = new Isolation({ patienceMs: 30_000, state, emit: (name) => void events.push(name), now: () => 0 });

	isolation.start();
	isolation.observe("link-opened", { peer: 2, address: "lab3:5001", direction: "dialled" });
	vi.advanceTimersByTime(1_000 * seconds);
	isolation.stop();
	expect(events).toEqual(expected);
});
