// npm run benchmark -- flood: measures for each kind of flood on 100 links how fast a node answers an
// honest peer, how much memory it needs, and how fast its search still is. With -- HAVE LEASE only
// these kinds are measured. Further options after -- are passed to Node, such as
// --max-semi-space-size=2.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { AttackLab } from "../helpers/attack-lab.ts";
import { DaemonProcess, ROOT } from "../helpers/daemon-process.ts";
import { formatMeasurement, FLOODS, measureUnderFlood } from "../helpers/flood.ts";
import { labSkipReason } from "../helpers/network-lab.ts";
import { until } from "../helpers/until.ts";

/**
 * From this exponent on all tests use squarings of the same length for minutes. Before that the
 * speed varies, because the node measures its kernels.
 */
const SEARCH = ["--workers", "1", "--from", "300000", "--generate-every", "10"];
const STEADY_AFTER_MS = 16_000;
const MEASURE_MS = 10_000;

/** Returns the squarings per second between two reports. */
async function measureSpeed(lab: AttackLab): Promise<number> {
	const squarings = async (): Promise<number> => (await lab.state("node")).search.squarings_done;
	const report = async (): Promise<{ readonly done: number; readonly at: number }> => {
		const before = await squarings();
		const done = await until("more squarings are reported", async () => {
			const now = await squarings();
			return now > before && now;
		});
		return { done, at: performance.now() };
	};

	const first = await report();
	await delay(MEASURE_MS);

	const last = await report();
	return ((last.done - first.done) / (last.at - first.at)) * 1_000;
}

const skipReason = labSkipReason();
if (skipReason !== undefined) throw new Error(`this needs a network of its own: ${skipReason}`);
const wanted = FLOODS.filter((kind) => process.argv.includes(kind));
const program = [process.execPath, ...process.argv.slice(2 + wanted.length), `${ROOT}dist/cli/main.js`];
for (const kind of wanted.length > 0 ? wanted : FLOODS) {
	const folder = mkdtempSync(join(tmpdir(), "flood-"));
	const lab = await AttackLab.open({ folder: () => folder, run: (args, options) => new DaemonProcess(args, options) }, [
		"node",
	]);
	try {
		const node = await lab.node("node", ["--stale-after", "10", "--ping-every", "5", ...SEARCH], program);
		await delay(STEADY_AFTER_MS);

		const before = await measureSpeed(lab);
		process.stdout.write(formatMeasurement(kind, await measureUnderFlood(lab, node.pid, kind)));

		const during = await measureSpeed(lab);
		process.stdout.write(
			`the search: ${before.toFixed(0)} squarings a second before, ${((100 * during) / before).toFixed(0)} % of it now\n`,
		);
	} finally {
		await lab.close();
		rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
	}
}
