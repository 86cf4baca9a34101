// `npm run benchmark -- member [JOBS...]` measures the memory of a club's always-on member. It needs Linux.
//
// The member is a real process. The jobs are scripted, so that a thousand fit into this process. Each
// connects with TLS, proves its key, leases a block and delivers its journal. It then announces all
// other journals and asks for the member's heads, because the member remembers both for each link.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeState } from "../../src/status/node-state.ts";
import { bindingOf, secure } from "../../src/net/handshake.ts";
import { formatNetworkKey } from "../../src/net/network-key.ts";
import { idOfKey, KeyProof } from "../../src/protocol/links/key-proof.ts";
import type { AnyMessage } from "../../src/protocol/messages/kinds.ts";
import { SHARED_VERSION } from "../../src/protocol/messages/shared.ts";
import type { HashedBatch } from "../../src/search/batch.ts";
import { MAX_HEADS_PER_MESSAGE } from "../../src/search/limits.ts";
import { type Head, headOf, leaseText } from "../../src/search/payloads.ts";
import { primesBetween } from "../search/primes.ts";
import { JournalMaker, residue } from "../storage/journal-maker.ts";
import { PlainPeer, type Wire } from "../helpers/plain-peer.ts";
import { freePorts } from "../helpers/ports.ts";
import { peakMemoryMb } from "../helpers/process-tree.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";

const RANGE = { from: 160_000_000, to: 161_000_000 };
const TESTS_PER_JOB = 8;
const JOBS_AT_ONCE = 20;
const BLOCK_WIDTH = 8;
/** Enough for several rounds of PINGs. */
const STEADY_MS = 30_000;
const NETWORK_KEY = randomBytes(32);
const EXPONENTS = primesBetween(RANGE.from, RANGE.to);

class ScriptedJob {
	readonly head: Head;
	readonly #journal = new JournalMaker();
	readonly #batches: HashedBatch[];
	readonly #testing: number;
	#peer!: PlainPeer;

	constructor(index: number) {
		const [testing, ...tested] = EXPONENTS.slice(index * (TESTS_PER_JOB + 1), (index + 1) * (TESTS_PER_JOB + 1));
		this.#testing = testing!;
		const time = Math.floor(Date.now() / 1_000);
		this.#batches = [
			...tested.map((exponent) => this.#journal.batch([residue(exponent)], time)),
			this.#journal.batch(
				[
					[3, "N", `job-${index}`],
					[this.#testing, "A", 0],
				],
				time,
			),
		];
		this.head = headOf(this.#journal.key, this.#batches.length, this.#batches.at(-1).hash);
	}

	/** Resolves when the member has fetched the journal. */
	async join(port: number): Promise<void> {
		const { key } = this.#journal;
		const plain = connect({ port, host: "127.0.0.1", noDelay: true });
		await once(plain, "connect");

		const socket = await secure(plain, "dialled", NETWORK_KEY);
		const sign = (text: string): string => this.#journal.sign(text);
		const prover = { self: { key, id: idOfKey(key) }, sign, challenge: () => randomBytes(32).toString("base64url") };
		const keyProof = new KeyProof(prover, { binding: bindingOf(socket)! });
		let isFetched = false;

		this.#peer = new PlainPeer(socket, idOfKey(key));
		this.#peer.onMessage = (wire) => {
			const message = wire as unknown as AnyMessage;
			if (message.msg_type !== "PONG") this.#peer.received.pop();
			if (message.msg_type === "KEY") {
				for (const { msg_type, data } of keyProof.onKey(message, false)) this.#send(msg_type, data);
			} else if (message.msg_type === "WANT") {
				const [, from, count] = message.data[0]!;
				this.#send(
					"RESULT",
					this.#batches.slice(from - 1, from - 1 + count).map(({ batch }) => batch),
				);
				isFetched = from + count > this.#batches.length;
			}
		};
		this.#send("PING", null);
		this.#send("HAVE", { heads: [this.head], forks: [], version: SHARED_VERSION });

		const lease = { key, number: 1, cells: [this.#testing - (this.#testing % BLOCK_WIDTH)], seconds: 3_600 };
		this.#send("LEASE", [{ ...lease, sig: sign(leaseText(lease)) }]);
		await until("the member has fetched a journal", () => isFetched);
	}

	async exchange(heads: readonly Head[]): Promise<void> {
		// A checksum that differs makes the member send all its heads.
		this.#send("HAVE", { heads: [], forks: [], sum: 1, version: SHARED_VERSION });
		for (let i = 0; i < heads.length; i += MAX_HEADS_PER_MESSAGE) {
			this.#send("HAVE", { heads: heads.slice(i, i + MAX_HEADS_PER_MESSAGE), forks: [], version: SHARED_VERSION });
		}
		await this.#peer.ping();
	}

	leave(): void {
		this.#peer.close();
	}

	#send(type: string, data: unknown): void {
		this.#peer.send(type, { data } as Partial<Wire>);
	}
}

async function measure(count: number, bed: TestBed): Promise<void> {
	const folder = bed.folder();
	const keyFile = join(folder, "club.key");
	writeFileSync(keyFile, formatNetworkKey(NETWORK_KEY), { mode: 0o600 });
	const port = await freePorts();
	const options = { port, ...RANGE, workers: 0, "data-dir": folder, "network-key": keyFile };
	const member = await bed
		.run(Object.entries(options).flatMap(([name, value]) => [`--${name}`, `${value}`]))
		.listening();
	const aloneMb = peakMemoryMb(member.pid);
	const jobs = Array.from({ length: count }, (_, index) => new ScriptedJob(index));
	const groups = Map.groupBy(jobs, (_, index) => Math.floor(index / JOBS_AT_ONCE))
		.values()
		.toArray();
	for (const group of groups) await Promise.all(group.map((job) => job.join(port)));
	const heads = jobs.map(({ head }) => head);
	for (const group of groups) await Promise.all(group.map((job) => job.exchange(heads)));
	await sleep(STEADY_MS);
	console.log(`${count} jobs: peak memory ${peakMemoryMb(member.pid)} MB, and ${aloneMb} MB before they came`);

	const status = bed.run(["status", "--json", "--data-dir", folder]);
	await status.ended;
	const { links, search }: NodeState = JSON.parse(status.stdout);
	console.log(
		`the member has ${links.length} links, ${search.records} results, ${search.keys_at_work} leases, ${search.reservation_count} reservations`,
	);
	for (const job of jobs) job.leave();
}

for (const count of process.argv.length > 2 ? process.argv.slice(2).map(Number) : [20, 200, 1_000]) {
	const bed = new TestBed();
	await measure(count, bed).finally(() => bed.close());
}
