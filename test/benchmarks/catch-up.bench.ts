// npm run bench:catch-up: measures how long a new node takes to receive a million results, and how
// long both nodes take to answer a PING in the meantime. The results are invented, and no node runs
// tests.
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { primesBetween } from "../search/primes.ts";
import { JournalMaker, residue } from "../storage/journal-maker.ts";
import { DaemonProcess } from "../helpers/daemon-process.ts";
import { PlainPeer } from "../helpers/plain-peer.ts";
import { freePorts } from "../helpers/ports.ts";

const JOURNALS = 20;
const RECORDS = 1_000_000;
const [, , recordsEach = "500"] = process.argv;
const BATCHES = RECORDS / Number(recordsEach);

/** Sends ten PINGs per second, and records how long each answer took. */
class Pinger {
	readonly latenciesMs: number[] = [];
	readonly #peer: PlainPeer;
	isRunning = true;

	constructor(peer: PlainPeer) {
		this.#peer = peer;
		void this.#run();
	}

	async #run(): Promise<void> {
		while (this.isRunning) {
			const started = performance.now();
			const before = this.#peer.received.length;
			this.#peer.send("PING");

			while (this.isRunning && !this.#peer.received.slice(before).some(({ msg_type }) => msg_type === "PONG")) {
				await sleep(1);
			}

			this.latenciesMs.push(performance.now() - started);
			await sleep(100);
		}

		this.#peer.close();
	}

	get summary(): string {
		const sorted = this.latenciesMs.toSorted((a, b) => a - b);
		const at = (share: number): string => (sorted[Math.floor(share * (sorted.length - 1))] ?? 0).toFixed(1);
		return `${sorted.length} PINGs, median ${at(0.5)} ms, 99 % ${at(0.99)} ms, longest ${at(1)} ms`;
	}
}

const folder = mkdtempSync(join(tmpdir(), "catch-up-"));
const processes: DaemonProcess[] = [];
try {
	const port = await freePorts(2);
	const full = join(folder, `node-${port}`);
	mkdirSync(full);

	const source = await openNodeDatabase({ folder: full, onReport: (line) => console.log(line) });
	const primes = primesBetween(5_000, 17_000_000).slice(0, RECORDS);
	for (let journal = 0, at = 0; journal < JOURNALS; journal++) {
		const maker = new JournalMaker();
		const batches = Array.from({ length: BATCHES / JOURNALS }, () =>
			maker.batch(primes.slice(at, (at += Number(recordsEach))).map(residue)),
		);
		await source.write({ batches }, { durable: false });
	}

	await source.close();
	const common = ["--data-dir", folder, "--workers", "0", "--http", "0"];
	const start = (own: number, peers: readonly string[]): Promise<DaemonProcess> => {
		const node = new DaemonProcess(["--port", String(own), ...common, ...peers]);
		processes.push(node);
		return node.listening();
	};

	const started = performance.now();
	await start(port, []);
	console.log(`a start with a million records: ${Math.round(performance.now() - started)} ms to listening`);
	await start(port + 1, ["--peers", String(port)]);

	const begun = performance.now();
	const pingers = [new Pinger(await PlainPeer.dial(port, 5_998)), new Pinger(await PlainPeer.dial(port + 1, 5_999))];
	const database = new DatabaseSync(join(folder, `node-${port + 1}`, "ledger.sqlite"), { readOnly: true });
	const counted = (): number => Number(database.prepare("SELECT count(*) AS pages FROM pages").get()?.["pages"]);
	let received = 0;
	while (received < BATCHES && performance.now() - begun < 180_000) {
		await sleep(250);
		received = counted();
	}

	console.log(
		`${received} of ${BATCHES} batches of ${recordsEach} records after ${((performance.now() - begun) / 1_000).toFixed(1)} s`,
	);
	for (const pinger of pingers) pinger.isRunning = false;
	await sleep(200);
	database.close();
	console.log(`sender: ${pingers[0]?.summary}\nreceiver: ${pingers[1]?.summary}`);
} finally {
	for (const node of processes) await node.end("SIGTERM");
	rmSync(folder, { recursive: true });
}
