// `npm run simulate -- --nodes N --minutes N --seed N` simulates a network with a shared search and ordinary failures in virtual time. It prints how much
// of the work was useful, and how many bytes were sent. The same seed always gives the same figures.
import { parseArgs } from "node:util";
import { Churn } from "./churn.ts";
import { SharedNetwork } from "./shared-network.ts";
import { findPlants, playStorms } from "./storms.ts";
import { Tally } from "./tally.ts";
import { DOUBLE_CHECK_SHARE } from "../../src/search/limits.ts";

const PROVE_ABOVE_SECONDS = 60;

const { values } = parseArgs({
	options: {
		nodes: { type: "string" },
		minutes: { type: "string" },
		seed: { type: "string" },
		from: { type: "string", default: "300000" },
		/** The time of a test on the slowest node. The fastest is 20 times as fast. */
		seconds: { type: "string", default: "60" },
		degree: { type: "string", default: "4" },
		/** The minutes at the start that are not counted. */
		warmup: { type: "string", default: "0" },
		/** Whether all nodes trust each other from the start, as in an established network. */
		acquainted: { type: "boolean", default: false },
		calm: { type: "boolean", default: false },
		/** Instead of that, simulate failures of every kind, then none, and check that all nodes agree; --seeds N runs N seeds. */
		storm: { type: "boolean", default: false },
		seeds: { type: "string" },
		liars: { type: "string" },
		naive: { type: "string" },
		loss: { type: "string" },
		search: { type: "string" },
		troubles: { type: "string" },
		/** A planted fault (plants.ts): finds the first seed that detects it. */
		plant: { type: "string" },
	},
});
if (values.storm || values.plant !== undefined) {
	if (values.storm) playStorms(values);
	else findPlants(values.plant!, values);
	process.exit();
}
const [nodes, minutes, seed, from, secondsPerTest, degree, warmup] = [
	values.nodes ?? 32,
	values.minutes ?? 10,
	values.seed ?? 1,
	values.from,
	values.seconds,
	values.degree,
	values.warmup,
].map(Number) as [number, number, number, number, number, number, number];

const started = performance.now();
/** The default of --prove-above. */
const isProving = (_index: number, seconds: number): boolean => seconds > PROVE_ABOVE_SECONDS;
const options = { seed, nodes, from, to: null, secondsPerTest, spread: 20, degree, isProving, isWatched: false };
const network = new SharedNetwork({ ...options, isAcquainted: values.acquainted });
const { clock, chance, connections, daemons } = network;
const tally = new Tally({ from, doubleCheck: DOUBLE_CHECK_SHARE, since: warmup * 60_000 }, clock);
for (const daemon of daemons) tally.watch(daemon);
const churn = new Churn({ isCalm: values.calm }, { clock, chance, connections, daemons });
network.start();
// Reports each tenth of the time, because in the beginning the nodes do not trust each other.
for (let tenth = 1; tenth <= 10; tenth++) {
	const [tests, useful] = [tally.tests, tally.useful * tally.tests];
	churn.run(minutes * 6_000, () => tally.look(daemons));
	const share = (100 * (tally.useful * tally.tests - useful)) / (tally.tests - tests);
	process.stderr.write(
		`${((tenth * minutes) / 10).toFixed(1)} minutes: ${tally.tests} tests, of the latest ${share.toFixed(1)} % useful\n`,
	);
}

const links = daemons.reduce((sum, { openLinks }) => sum + openLinks, 0) / nodes;
const known = daemons.reduce((sum, { core }) => sum + core.shared!.evidence.trust.trustedKeys.length, 0) / nodes;
const line = (name: string, value: string): void => void process.stdout.write(`${name.padEnd(44)} ${value}\n`);
line("nodes, virtual minutes, seed", `${nodes}, ${minutes}, ${seed}`);
line("links of a node, keys that it knows", `${links.toFixed(1)}, ${known.toFixed(1)}`);
line("tests, settled exponents", `${tally.tests}, ${tally.settled}`);
line("settled, of what the nodes could do", `${((100 * tally.settled) / tally.capacity).toFixed(1)} %`);
line("tested again, and why", [...tally.again].map(([reason, tests]) => `${tests} ${reason}`).join(", "));
line("useful work", `${(100 * tally.useful).toFixed(1)} %`);
line("an exponent below a settled one: open, left", `${tally.oldestGap().toFixed(2)}, ${tally.longestLeft.toFixed(2)} leases at most`);
for (const { kind, bytes } of tally.bytes(nodes)) line(`bytes for each exponent and node: ${kind}`, bytes.toFixed(1));
line("bytes of a batch", tally.bytesPerBatch.toFixed(0));
line("bytes for batches, over the batches themselves", tally.overhead.toFixed(2));
line(
	"wall time, of it computing",
	`${((performance.now() - started) / 1_000).toFixed(1)} s, ${(process.cpuUsage().user / 1e6).toFixed(1)} s`,
);
line("memory", `${Math.round(process.memoryUsage().rss / 2 ** 20)} MiB`);
