// Real daemons that search together: they divide the work, and have the same correct results.
// test/simulation/restarted-nodes.test.ts has a node that is killed, and one without workers.
import { cpSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { setMarker } from "../../../src/control/markers.ts";
import { DatabaseReader } from "../../../src/storage/reader.ts";
import type { Batch } from "../../../src/search/batch.ts";
import { recordsOf } from "../../../src/search/batch.ts";
import type { ResultRecord } from "../../../src/search/record.ts";
import { fermatResidue, hex64 } from "../../engine/reference.ts";
import type { DaemonProcess } from "../../helpers/daemon-process.ts";
import { FAST_TIMERS } from "../../helpers/fast-timers.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterAll(() => bed.close());

/** Generous, because other tests may run on the same machine. */
const TIMEOUT_MS = 400_000;
vi.setConfig({ testTimeout: TIMEOUT_MS });

/**
 * Nodes on consecutive ports that search the same range. Each is given the address of the one
 * before it.
 */
class NodeGroup {
	readonly folder = bed.folder();
	readonly #first: number;
	readonly #range: readonly string[];
	readonly #env: Readonly<Record<string, string>>;

	constructor(first: number, range: readonly string[], env = {}) {
		this.#first = first;
		this.#range = range;
		this.#env = env;
	}

	start(index: number, more: readonly string[] = []): DaemonProcess {
		const port = this.#first + index;
		const peers = index === 0 ? [] : ["--peers", String(port - 1)];
		const common = ["--data-dir", this.folder, "--workers", "1", "--nice", "0", "--generate-every", "0", "--http", "0"];
		return bed.run(["--port", String(port), ...peers, ...common, ...this.#range, ...more], { env: this.#env });
	}

	folderOf(index: number): string {
		return join(this.folder, `node-${this.#first + index}`);
	}

	/** The signed batches in the database of a node. */
	batches(index: number): Batch[] {
		const reader = new DatabaseReader(this.folderOf(index));
		try {
			return [...reader.batches()].filter(({ seq }) => seq > 0);
		} finally {
			reader.close();
		}
	}

	records(index: number): ResultRecord[] {
		return this.batches(index).flatMap(recordsOf);
	}

	/**
	 * The exponents for which a node has a result. The batches may differ at the end, because a node
	 * does not wait for its peer's last double checks.
	 */
	exponents(index: number): Set<number> {
		return new Set(this.records(index).map(({ exponent }) => exponent));
	}
}

test.concurrent("two nodes complete a range together, end by themselves, and have results for the same exponents; the residues are those of other programs", async () => {
	const group = new NodeGroup(await freePorts(2), ["--from", "9000", "--to", "13000", "--exit-when-done"]);
	// Both are paused until they are connected, or the first could finish the range and exit alone.
	for (const index of [0, 1]) setMarker(group.folderOf(index), "paused", true);
	const [one, two] = [await group.start(0).listening(), group.start(1)];
	for (const node of [one, two]) await node.logged("link opened");
	for (const index of [0, 1]) setMarker(group.folderOf(index), "paused", false);
	expect(await Promise.all([one.ended, two.ended])).toEqual([
		{ code: 0, signal: null },
		{ code: 0, signal: null },
	]);

	for (const node of [one, two]) {
		await node.logged("range settled", { from: 9_000, to: 13_000 });
		// On a busy machine, the second node to finish may be alone for a while.
		expect(node.log.filter(({ level, msg }) => level !== "info" && msg !== "no peers")).toEqual([]);
	}
	expect(group.exponents(0)).toEqual(group.exponents(1));

	const records = group.records(0);
	const tested = records.filter((record) => record.kind !== "factor");
	const primes = new Set(tested.filter(({ res64 }) => /^0+1$/.test(res64)).map(({ exponent }) => exponent));
	expect([...primes].sort((a, b) => a - b)).toEqual([9_689, 9_941, 11_213]);

	const authors = new Set(group.batches(0).map(({ key }) => key));
	expect(authors.size).toBe(2);

	for (const { exponent, kind, res64 } of tested.slice(0, 4)) {
		expect([kind, res64], `M${exponent}`).toEqual(["PRP", hex64(fermatResidue(exponent))]);
	}
});

test.concurrent("a restarted node knows its largest prime, and ends at once if its range is done", async () => {
	const group = new NodeGroup(await freePorts(1), ["--from", "9600", "--to", "9999"]);
	const first = group.start(0);
	await first.logged("range settled");
	await first.logged("prime found", { exponent: 9_941 });
	await first.end("SIGTERM");

	const again = await group.start(0).listening();
	const { biggest_prime, discoveries } = await again.state();
	expect(biggest_prime).toBe(9_941);
	expect(discoveries.map(({ exponent }) => exponent)).toContain(9_941);

	await again.end("SIGTERM");
	const ending = group.start(0, ["--exit-when-done"]);
	expect(await ending.ended).toEqual({ code: 0, signal: null });
	for (const { log } of [again, ending]) expect(log.filter(({ msg }) => msg === "prime found")).toEqual([]);
});

test.concurrent("a second process reports which process uses the folder", async () => {
	const group = new NodeGroup(await freePorts(1), ["--from", "20000", "--throttle", "5"]);
	const first = await group.start(0).listening();
	const second = group.start(0);
	expect(await second.ended).toMatchObject({ code: 1 });
	expect(second.stderr.trim().split("\n")).toHaveLength(1);
	expect(second.stderr).toContain(String(first.pid));

	// Its search has no end, and would compute for as long as the other tests run.
	await first.end("SIGTERM");
});

test.concurrent(
	"two nodes with copies of the same data folder notice that, create new keys, and complete the range",
	{ tags: "long" },
	async () => {
		const first = await freePorts(3);
		const group = new NodeGroup(first, [], FAST_TIMERS);
		const endless = ["--from", "20000", "--throttle", "5"];
		// The folder contains a key and a signed batch when it is copied.
		const original = group.start(1, endless);
		const key = (await original.logged("listening"))["key"];

		await until("a batch is written", () => group.batches(1).length > 0);
		await original.end("SIGTERM");
		cpSync(join(group.folder, `node-${first + 1}`), join(group.folder, `node-${first + 2}`), { recursive: true });

		// Each node signs a batch while the other is not running.
		const before = group.batches(1).length;
		for (const index of [1, 2]) {
			const alone = group.start(index, endless);
			await until("it signs another batch", () => group.batches(index).length > before);
			await alone.end("SIGKILL");
		}

		// The range has no results yet. Otherwise a node could end before it finds the other.
		const nodes = [0, 1, 2].map((index) =>
			group.start(index, ["--from", "30000", "--to", "30100", "--throttle", "8", "--exit-when-done"]),
		);
		for (const node of nodes.slice(1)) {
			await node.logged("own journal forked");
			const keys = await until("it listens again", () => {
				const lines = node.log.filter(({ msg }) => msg === "listening").map((line) => line["key"]);
				return lines.length === 2 ? lines : undefined;
			});
			expect(keys[0]).toBe(key);
			expect(keys[1]).not.toBe(key);

			const reports = node.log.filter(({ ledger }) => String(ledger).includes(String(key)));
			expect(reports).toHaveLength(1);
		}

		for (const node of nodes) {
			expect(await node.ended).toEqual({ code: 0, signal: null });
			await node.logged("range settled", { from: 30_000, to: 30_100 });
		}
	},
);
