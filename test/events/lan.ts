// Many real daemons on one LAN, each of which names the first in --peers. Their links must come to
// rest, they must not warn, and all must have a new prime soon after a partition. Traffic is
// printed, not judged. The same runs with agents of serf (https://github.com/hashicorp/serf) for
// comparison, where a user event stands for the prime.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { DaemonProcess } from "../helpers/daemon-process.ts";
import { NetworkLab } from "../helpers/network-lab.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";

export interface LanOptions {
	readonly size: number;
	readonly partitions: number;
	/** Whether the addresses count as public, as on a campus. They exist only in the test's namespaces. */
	readonly isCampus: boolean;
	readonly program: Program;
}

interface Program {
	/** `seed` is undefined for the first host. */
	start(host: { number: number; address: string; seed: string | undefined }): string[];
	/** The command that hands the news to the program on its own host. */
	announce(exponent: number): string[];
	/** These match lines of the output. */
	readonly ready: RegExp;
	readonly linkChange: RegExp;
	readonly warning: RegExp;
	news(exponent: number): RegExp;
}

/** Too large for a quick test, so that the nodes look them up. */
const PRIMES = [20_996_011, 24_036_583, 25_964_951, 30_402_457, 32_582_657, 37_156_667, 42_643_801, 43_112_609];
export const MAX_PARTITIONS = PRIMES.length - 1;
const SETTLE_SECONDS = 120;
const REST_SECONDS = 60;
/** Long enough for each side to give up the other. */
const PARTITION_SECONDS = 30;
const MAX_HEALING_SECONDS = 10;
const NEWS_TIMEOUT_MS = 180_000;

export function daemonOf(clone: string): Program {
	return {
		start: ({ number, address, seed }) => [
			process.execPath,
			join(clone, "bin", "gimps-node.js"),
			...`--workers 0 --host 0.0.0.0 --advertise ${address}:5001 --id ${number}`.split(" "),
			...(seed === undefined ? [] : ["--peers", `${seed}:5001`]),
		],
		announce: (data) => {
			const prime = { msg_type: "PRIME", msg_id: data, msg_forwarder: 70_000, msg_originator: 70_000, ttl: 3, data };
			return ["bash", "-c", '{ echo "$0"; sleep 2; } > /dev/tcp/127.0.0.1/5001', JSON.stringify(prime)];
		},
		ready: /"listening"/,
		linkChange: /"link (opened|closed)"/,
		warning: /"level":([456]0|"(warn|error|fatal)")/,
		news: (exponent) => new RegExp(`^(?=.*"prime confirmed").*"exponent":${exponent}`, "m"),
	};
}

export const SERF: Program = {
	start: ({ number, address, seed }) => [
		...`serf agent -node ${number} -bind ${address}`.split(" "),
		...(seed === undefined ? [] : ["-join", seed]),
	],
	announce: (exponent) => ["serf", "event", "-coalesce=false", `M${exponent}`],
	ready: /agent running/,
	linkChange: /EventMember/,
	warning: /\[(WARN|ERR)\]/,
	news: (exponent) => new RegExp(`user-event: M${exponent}`),
};

/** Resolves with the faults. */
export async function runLan(options: LanOptions): Promise<string[]> {
	const bed = new TestBed();
	const hosts = Array.from({ length: options.size }, (_, index) => hostAt(index));
	const lab = await NetworkLab.open(hosts, join(bed.folder(), "hosts"));
	try {
		const lan = new Lan(options, lab, bed);
		await lan.start();

		const faults = await lan.watchRest();
		await lan.spreadNews(PRIMES[0]!);
		for (let round = 1; round <= options.partitions; round++) faults.push(...(await lan.partition(round)));
		return faults;
	} catch (error) {
		return [String(error)];
	} finally {
		await bed.close();
		await lab.close();
	}
}

class Lan {
	readonly #options: LanOptions;
	readonly #lab: NetworkLab;
	readonly #bed: TestBed;
	readonly #nodes: DaemonProcess[] = [];

	constructor(options: LanOptions, lab: NetworkLab, bed: TestBed) {
		this.#options = options;
		this.#lab = lab;
		this.#bed = bed;
	}

	async start(): Promise<void> {
		const { size, isCampus, program } = this.#options;
		const network = isCampus ? "203.0.113" : "10.77.0";
		this.#lab.run("ip link add apart type bridge; ip link set apart up");

		for (let index = 0; index < size; index++) {
			const address = `${network}.${index + 1}`;
			if (isCampus) this.#lab.run(`ip -n ${hostAt(index)} address add ${address}/24 dev eth0`);
			const seed = index === 0 ? undefined : `${network}.1`;
			this.#nodes.push(this.#run(index, program.start({ number: index + 1, address, seed })));
			if (index === 0) await this.#untilReady();
		}
		await this.#untilReady();
	}

	async watchRest(): Promise<string[]> {
		const { linkChange, warning } = this.#options.program;
		await sleep(1_000 * SETTLE_SECONDS);

		const earlierChanges = this.#lines(linkChange).length;
		const earlierBytes = this.#nodes.map(bytesSentBy);
		await sleep(1_000 * REST_SECONDS);

		const changes = this.#lines(linkChange).length - earlierChanges;
		const rates = this.#nodes.map((node, index) => (bytesSentBy(node) - earlierBytes[index]!) / REST_SECONDS);
		const [seedRate = 0, ...otherRates] = rates.map(Math.round);
		print(`changes of links: ${earlierChanges} at first, and ${changes} in the third minute`);

		const closings = Map.groupBy(this.#lines(/"link closed"/), (line) => String(JSON.parse(line).reason));
		for (const [reason, { length }] of closings) print(`  ${length} closed: ${reason}`);
		print(`B/s sent, with headers: mean ${mean(rates)}, seed ${seedRate}, others at most ${Math.max(...otherRates)}`);
		print(`MB of memory (proportional set size): mean ${mean(this.#nodes.map(megabytesOf))}`);
		return [...(changes === 0 ? [] : ["the links do not come to rest"]), ...this.#lines(warning).slice(0, 5)];
	}

	async spreadNews(exponent: number): Promise<void> {
		const times = await this.#announce(this.#nodes.length - 1, exponent);
		print(`news: ${Math.round(Math.max(...times) - Math.min(...times))} ms from the first node to the last`);
	}

	/** The prime is found on the side of the seed in every other round. Resolves with the faults. */
	async partition(round: number): Promise<string[]> {
		const half = [...this.#nodes.keys()].filter((index) => index % 2 === 1);
		const moveTo = (bridge: string): void =>
			this.#lab.run(`printf 'link set port%s master ${bridge}\\n' ${half.join(" ")} | ip -batch -`);
		moveTo("apart");
		await sleep(500 * PARTITION_SECONDS);

		const arrivals = this.#announce(2 + (round % 2), PRIMES[round]!);
		await sleep(500 * PARTITION_SECONDS);

		const endedAt = performance.now();
		moveTo("lab");

		const seconds = (Math.max(...(await arrivals)) - endedAt) / 1_000;
		print(`partition ${round}: all have the news ${seconds.toFixed(1)} s after its end`);
		await sleep(1_000 * PARTITION_SECONDS);

		const isLate = seconds > MAX_HEALING_SECONDS && this.#options.program !== SERF;
		return isLate ? [`partition ${round} has not healed within ${MAX_HEALING_SECONDS} s`] : [];
	}

	/** Resolves with the time at which each node has reported the news. */
	async #announce(index: number, exponent: number): Promise<number[]> {
		const { program } = this.#options;
		const news = program.news(exponent);
		const times: number[] = [];
		for (const node of this.#nodes) {
			const from = node.stdout.length;
			const onOutput = (): void => {
				if (!news.test(node.stdout.slice(from))) return;
				times.push(performance.now());
				node.child.stdout!.off("data", onOutput);
			};
			node.child.stdout!.on("data", onOutput);
		}

		this.#run(index, program.announce(exponent));
		await until(`all have M${exponent}`, () => times.length === this.#nodes.length, NEWS_TIMEOUT_MS);
		return times;
	}

	#run(index: number, command: readonly string[]): DaemonProcess {
		return this.#bed.run(command, { program: this.#lab.onNetworkOf(hostAt(index)), cwd: this.#bed.folder() });
	}

	async #untilReady(): Promise<void> {
		await until("all have started", () => this.#nodes.every(({ stdout }) => this.#options.program.ready.test(stdout)));
	}

	#lines(pattern: RegExp): string[] {
		return this.#nodes.flatMap(({ stdout }) => stdout.split("\n").filter((line) => pattern.test(line)));
	}
}

function hostAt(index: number): string {
	return `lab${index + 1}`;
}

function bytesSentBy({ pid }: DaemonProcess): number {
	// The first eight columns count what was received.
	return Number(/eth0:(?:\s*\d+\b){8}\s+(\d+)/.exec(readFileSync(`/proc/${pid}/net/dev`, "utf8"))![1]);
}

function megabytesOf({ pid }: DaemonProcess): number {
	return (Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"))![1]) * 1_024) / 1e6;
}

function mean(values: readonly number[]): number {
	return Math.round(values.reduce((sum, value) => sum + value, 0) / values.length);
}

function print(text: string): void {
	process.stdout.write(`${text}\n`);
}
