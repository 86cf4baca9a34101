// npm run benchmark -- pace --busy 4: runs the README's three nodes with their defaults, beside that many busy programs.
// Prints when they reach 2^3217 - 1, how long they take to accept each other's primes, and the order of the finds.
// With --cluster it runs the nodes of `npm start` instead.
import { spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { KNOWN_EXPONENTS } from "../../src/common/known-primes.ts";
import type { DaemonProcess, LogLine } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";

const { values } = parseArgs({
	options: {
		busy: { type: "string", default: "0" },
		cluster: { type: "boolean", default: false },
		to: { type: "string", default: "23209" },
		seconds: { type: "string", default: "200" },
	},
});
const NPM_START = "cluster --nodes 12 --searchers 4 --links 3 --prime-ttl 5 --throttle 25 --http 0";
const SMALL_UP_TO = 4_423;

const bed = new TestBed();
const port = await freePorts(20);
const commands = values.cluster
	? [`${NPM_START} --base-port ${port}`]
	: [`--port ${port + 1}`, `--port ${port + 2}`, `--port ${port} --peers ${port + 1},${port + 2}`];
// Each program has its own session, as in separate terminals.
const busy = Array.from({ length: Number(values.busy) }, () =>
	spawn("sh", ["-c", "while :; do :; done"], { detached: true, stdio: "ignore" }),
);
process.on("exit", () => busy.forEach((each) => each.kill())).on("SIGINT", () => void finish());

const startedAt = Date.now();
const folder = bed.folder();
const nodes: DaemonProcess[] = commands.map((command) =>
	bed.run([...command.split(" "), "--data-dir", folder], { env: { GIMPS_NODE_NICE: undefined }, tied: false }),
);
const secondsAt = ({ time }: LogLine): number => (time - startedAt) / 1_000;
const linesOf = (wanted: string): LogLine[] =>
	nodes.flatMap(({ log }) => log.filter(({ msg }) => msg === wanted)).sort((a, b) => secondsAt(a) - secondsAt(b));
const findOf = (exponent: unknown): LogLine | undefined =>
	linesOf("prime found").find((line) => line["exponent"] === exponent);

const awaited = [...KNOWN_EXPONENTS].filter((exponent) => exponent >= 3_217 && exponent <= Number(values.to));
while (!awaited.every(findOf) && Date.now() - startedAt < 1_000 * Number(values.seconds)) await sleep(500);
await sleep(3_000);

const reached = findOf(3_217);
console.log(`2^3217 - 1: ${reached === undefined ? "not found" : `after ${secondsAt(reached).toFixed(0)} s`}`);
// The last nodes of a cluster start after the first finds.
const allListenAt = Math.max(...linesOf("listening").map(secondsAt));
const delays = linesOf("prime confirmed")
	.filter((line) => Number(line["exponent"]) <= SMALL_UP_TO && findOf(line["exponent"]) !== undefined)
	.map((line) => secondsAt(line) - Math.max(allListenAt, secondsAt(findOf(line["exponent"])!)));
console.log(`${delays.length} confirmations up to 2^${SMALL_UP_TO} - 1: at most ${Math.max(...delays).toFixed(2)} s`);
const order = [...new Set(linesOf("prime found").map((line) => Number(line["exponent"])))];
const late = order.filter((exponent, index) => Math.max(...order.slice(0, index)) > 1.15 * exponent);
console.log(`order: ${order.filter((exponent) => exponent >= 3_217).join(" ")}; late: ${late.join(" ") || "none"}`);
await finish();

async function finish(): Promise<never> {
	await bed.close();
	process.exit();
}
