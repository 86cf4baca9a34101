// The machines of one seed, the network between them, and the faults that were seen. It must be
// built inside namespaces of its own (run-seed.ts), because it mounts disks and changes the firewall.
import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { candidatesBetween } from "./arithmetic.ts";
import { FIRST_GROUP, Machine, shell } from "./machine.ts";

/**
 * - plain: nodes on one machine, with --port and --peers as in the README.
 * - chain: the same, but each node dials only the one before it, and searches at its default pace.
 * - club: machines with an invitation that has the address of the founder, who has no workers.
 * - one-name: the same, but the invitation has a name that resolves to all machines.
 * - long: a club whose tests are throttled so much that they are reserved.
 * - star: the same, but the members meet only through the founder.
 */
export const MODES = ["plain", "club", "long", "one-name", "chain", "star"] as const;
export type Mode = (typeof MODES)[number];

/** Two rounds of redialling and of anti-entropy, on a busy machine. Only a failing seed waits this long. */
const PATIENCE_SECONDS = 120;
const POLL_INTERVAL_MS = 400;
const PLAIN_PEERS: Readonly<Record<number, string>> = { 2: "5001", 3: "5001,5002", 4: "5003", 6: "5004" };
const CHAIN_PEERS = { ...PLAIN_PEERS, 3: "5002" };
/** The range grows during a run, so that there is always new work, and never much. */
const RANGES = {
	short: { from: 4_200, first: 4_270, last: 7_000 },
	long: { from: 44_480, first: 44_520, last: 44_535 },
};

type Condition = () => boolean | Promise<boolean>;

export class Site {
	readonly top: string;
	readonly mode: Mode;
	readonly program: readonly string[];
	readonly nodes: readonly Machine[];
	readonly work: Machine;
	/** It joins only after the events. */
	readonly newcomer: Machine;
	readonly faults: string[] = [];
	/** The exponents that `work` was given. */
	readonly assignments: number[] = [];
	/** The exponents whose proofs the test itself may have destroyed. */
	readonly deletedProofs = new Set<number>();
	from: number;
	/** A node searches up to the value that this had at its start. */
	to: number;
	isThrottled = true;
	readonly #lastExponent: number;
	#firewallTables = 0;

	constructor(top: string, mode: Mode, program: readonly string[]) {
		this.top = top;
		this.mode = mode;
		this.program = program;

		const range = this.hasLongTests ? RANGES.long : RANGES.short;
		[this.from, this.to, this.#lastExponent] = [range.from, range.first, range.last];
		this.nodes = ["Ada", "Bob", "Cem", "Dee"].map(
			(name, index) => new Machine(this, index + 1, name, this.isClub && index === 0 ? "relay" : "searcher"),
		);
		this.work = new Machine(this, 5, "Eve", "work");
		this.newcomer = new Machine(this, 6, "Fay", "relay");
	}

	get isClub(): boolean {
		return this.mode !== "plain" && this.mode !== "chain";
	}

	get hasLongTests(): boolean {
		return this.mode === "long" || this.mode === "star";
	}

	get machines(): Machine[] {
		return [...this.nodes, this.work];
	}

	othersThan(machine: Machine): Machine[] {
		return this.nodes.filter((node) => node !== machine);
	}

	async build(): Promise<void> {
		shell("ip link set lo up; ip link add lan address 02:00:00:00:00:01 type bridge");
		shell("ip address add 10.9.0.1/16 dev lan; ip link set lan up");
		for (const machine of this.machines) await machine.build();
		this.publishAddresses();
		shell(`mount --bind ${this.top}/hosts /etc/hosts`);

		if (!this.isClub) {
			const marks = this.nodes.map(
				({ number }) => `ct state new meta skgid ${FIRST_GROUP + number} ct mark set ${number}`,
			);
			return shell(addTable("marks", "output", marks));
		}

		const founder = this.nodes[0]!;
		const peer = this.mode === "one-name" ? "seeds" : founder.address;
		await founder.run("invite", join(this.top, "club.txt"), "--from", String(this.from), "--peers", `${peer}:5001`);
	}

	publishAddresses(): void {
		const entries = this.nodes.map(({ address }) => `${address} seeds\n`);
		writeFileSync(join(this.top, "hosts"), `127.0.0.1 localhost\n${entries.join("")}`);
	}

	argumentsOf({ role, name, number, port, httpPort, disk, dataDir, hours }: Machine): string[] {
		const onWarning = `--on-warning printenv$IFS"GIMPS_WARNING">>${this.top}/alerts`;
		const ofWork = `work --dir ${disk} --nice 0 --proof-power 2 --status status.json ${onWarning}`;
		if (role === "work") return ofWork.split(" ");

		const words = [
			this.isClub
				? `join ${this.top}/club.txt --name ${name} --prove-above 0 --http-host 0.0.0.0 --http-no-password`
				: `--port ${port}`,
			`--from ${this.from} --to ${this.to} --nice 0`,
			`--data-dir ${dataDir} --http ${httpPort} --log-format json ${onWarning}`,
		];
		const isChain = this.mode === "chain";
		const peers: typeof PLAIN_PEERS = isChain ? CHAIN_PEERS : PLAIN_PEERS;
		if (!this.isClub && number in peers) words.push(`--peers ${peers[number]}`);

		words.push(isChain ? "--links 0" : "--generate-every 1");
		if (this.mode === "star") words.push("--links 0");
		// `join` repeats the options of its last start.
		if (hours !== undefined) words.push(`--hours ${hours}`);
		else if (this.isClub) words.push("--no-hours");
		if (role === "relay") words.push("--workers 0");
		else if (this.isThrottled && !isChain) words.push(`--throttle ${this.hasLongTests ? 1 : 3}`);
		else if (this.isClub) words.push("--no-throttle");
		return words.join(" ").split(" ");
	}

	/** Gives the machine something to compute: `work` at once, and a node from its next start on. */
	addWork(machine: Machine): void {
		if (machine.role !== "work") {
			this.to = candidatesBetween(this.to + 1, this.#lastExponent)[2] ?? this.#lastExponent;
			return;
		}
		const from = (this.assignments.at(-1) ?? RANGES.short.from) + 1;
		const exponents = candidatesBetween(from, from + 200);
		this.assignments.push(...exponents);
		appendFileSync(join(machine.disk, "worktodo.add"), exponents.map((each) => `PRP=1,2,${each},-1\n`).join(""));
	}

	/** Drops packets from each of `senders` to each of `receivers`, until the result is called. */
	dropPackets(senders: readonly Machine[], receivers: readonly Machine[], percent = 100): () => void {
		const drop = percent === 100 ? "drop" : `numgen random mod 100 < ${percent} drop`;
		const table = `loss${this.#firewallTables++}`;
		for (const to of receivers) {
			const rules = senders.flatMap((from) =>
				this.isClub
					? `ip saddr 10.9.${from.number}.0/24 ${drop}`
					: [
							`ct mark ${from.number} tcp dport ${to.port} ${drop}`,
							`ct mark ${to.number} tcp sport ${from.port} ${drop}`,
						],
			);
			to.shell(addTable(table + to.name, "input", rules));
		}
		return () => receivers.forEach((to) => to.shell(`nft delete table ip ${table}${to.name}`));
	}

	/** Lets nobody open a connection to this node, until the result is called. */
	dropDialsTo(node: Machine): () => void {
		const table = `dials${this.#firewallTables++}`;
		node.shell(addTable(table, "input", [`tcp dport ${node.port} tcp flags syn / syn,ack drop`]));
		return () => node.shell(`nft delete table ip ${table}`);
	}

	/** Separates these nodes from the others, until the result is called. */
	cutOff(side: readonly Machine[]): () => void {
		const rest = this.nodes.filter((node) => !side.includes(node));
		const repairs = [this.dropPackets(side, rest), this.dropPackets(rest, side)];
		return () => repairs.forEach((repair) => repair());
	}

	/** Waits until each node has a link to each other one or, in a chain or a star, to its neighbours. */
	async expectLinks(): Promise<void> {
		await this.expectNone(async () => {
			const states = await Promise.all(this.nodes.map((node) => node.state()));
			return this.nodes.flatMap((node, index) => {
				const linked = new Set(states[index]?.links.map(({ peer }) => peer));
				const wanted = this.othersThan(node).filter((other) => this.#areNeighbours(node, other));
				const missing = wanted.filter(({ number }) => !linked.has(states[number - 1]?.id ?? -1));
				return missing.map(({ name }) => `${node.name} has no link to ${name}`);
			});
		});
	}

	#areNeighbours(one: Machine, other: Machine): boolean {
		if (this.mode === "star") return one.role === "relay" || other.role === "relay";
		return this.mode !== "chain" || Math.abs(one.number - other.number) === 1;
	}

	/** Waits for something that need not happen, and returns whether it did. An error counts as "not yet". */
	async waitFor(seconds: number, condition: Condition, intervalMs = POLL_INTERVAL_MS): Promise<boolean> {
		const deadline = performance.now() + 1_000 * seconds;
		while (!(await Promise.try(condition).catch(() => false))) {
			if (performance.now() > deadline) return false;
			await sleep(intervalMs);
		}
		return true;
	}

	/** Waits for something that must happen. */
	async expect(what: string, condition: Condition): Promise<boolean> {
		const hasHappened = await this.waitFor(PATIENCE_SECONDS, condition);
		if (!hasHappened) this.fault(`timed out waiting until ${what}`);
		return hasHappened;
	}

	/** Waits until there are no problems. Those that stay are faults. */
	async expectNone(findProblems: () => Promise<string[]>): Promise<void> {
		let problems: string[] = [];
		const areGone = async (): Promise<boolean> => {
			problems = await findProblems().catch((error: unknown) => [String(error)]);
			return problems.length === 0;
		};
		await this.waitFor(PATIENCE_SECONDS, areGone, 5 * POLL_INTERVAL_MS);
		for (const problem of problems) this.fault(problem);
	}

	note(text: string): void {
		process.stdout.write(`${new Date().toISOString().slice(11, 21)} ${text}\n`);
	}

	fault(text: string): void {
		this.faults.push(text);
		this.note(`FAULT: ${text}`);
	}
}

function addTable(name: string, hook: "input" | "output", rules: readonly string[]): string {
	return `echo 'table ip ${name} { chain c { type filter hook ${hook} priority 0; ${rules.join("; ")}; }; }' | nft -f -`;
}
