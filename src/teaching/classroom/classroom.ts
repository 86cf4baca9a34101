// The teacher's side of `gimps-node class` (student.ts is the other side). It accepts a connection
// for each student's program, makes the program a node of the teacher's cluster, and records how
// far each student has got with the judge, the conformance test of the course. A student normally
// keeps the same node id after a disconnection or a restart of either side, and can send messages
// only on the links of that node.
import { once } from "node:events";
import { createServer } from "node:net";
import type { Duplex } from "node:stream";
import { printableName } from "../../common/printable-name.ts";
import type { Lesson, Student as ShownStudent } from "../../daemon/http/contract.ts";
import type { Find } from "../../daemon/logging/merge-finds.ts";
import { listOf, numberOf, textOf } from "../../common/loose-json.ts";
import { PendingConnections } from "../../net/admission.ts";
import type { ExitStatus, NodeEvents } from "../../cluster/node-process.ts";
import { abilitiesOf } from "./abilities.ts";
import { ClassFiles } from "./class-files.ts";
import { planLinks } from "./class-links.ts";
import { MAX_LINE_BYTES } from "./lines.ts";
import type { ClassNetwork, JoinRequest, LinkEvent, StudentMessage } from "./messages.ts";
import { FIRST_EXPONENT, type ObservedNode } from "./observed-node.ts";
import type { Program } from "./programs.ts";
import type { Relay } from "./relay.ts";
import { StudentConnection } from "./student-connection.ts";
import { betterOf, newRecord, type StudentRecord } from "./student-record.ts";

/**
 * Limits the connections that have not asked to join yet. A whole class connects at once after the
 * teacher's program has restarted.
 */
const MAX_PENDING_CONNECTIONS = 256;
const MAX_NAME_CHARACTERS = 24;
const MAX_KEY_CHARACTERS = 64;
const MAX_JUDGE_LEVEL = 11;
const MAX_RULES = 16;
/**
 * The longest line of a program. It may have grown a little when its ports were replaced by node
 * ids.
 */
const MAX_TEXT_BYTES = MAX_LINE_BYTES + 1_024;
/** Changes within this time are reported together. */
const CHANGE_DELAY_MS = 100;
/** How often the links are planned again. A prime spreads in less time. */
const PLAN_INTERVAL_MS = 2_000;
/** The judge's level at which a program accepts primes. */
const GOSSIP_LEVEL = 4;
const LEFT_CLASS: ExitStatus = {
	description: "was ended by the student",
	isSuccess: true,
	stderrTail: "",
	hasLeftClass: true,
};

/** One node of a student. A student who runs several programs has one of these for each. */
interface Student {
	readonly record: StudentRecord;
	/**
	 * The latest connection, open or closed; null if the student has not connected since this process
	 * started.
	 */
	connection: StudentConnection | null;
	/** As in the latest request to join. */
	isManaged: boolean;
	node: ObservedNode | null;
	/** The status that the page shows, and when it began, in Unix seconds. */
	condition: ShownStudent["condition"];
	since: number;
}

interface ClassroomOptions {
	readonly relay: Relay;
	readonly folder: string;
	/** Returns the ids of all nodes of the cluster. */
	readonly nodes: () => readonly number[];
	/** Adds a node to the cluster. Returns its id, or null if the cluster is full. */
	readonly addNode: () => number | null;
	/** Asks the cluster to start this node. The cluster then calls Classroom.start(). */
	readonly startNode: (id: number) => void;
	/** Called soon after a student's status or result has changed. */
	readonly onChange: () => void;
}

export class Classroom {
	readonly #options: ClassroomOptions;
	readonly #files: ClassFiles;
	readonly #students: Student[] = [];
	/**
	 * Students who wait for a restart connect at once. If the start then fails, they must not keep
	 * this process alive.
	 */
	readonly #server = createServer((socket) => this.accept(socket.unref())).unref();
	readonly #pending = new PendingConnections<StudentConnection>(MAX_PENDING_CONNECTIONS, Math.random);
	readonly #clusterStarted = Promise.withResolvers<void>();
	/** null until students are admitted. */
	#finds: (() => readonly Find[]) | null = null;
	/** The finders of the primes when the results were last saved for them. */
	#savedFinders = "";
	readonly #planTimer = setInterval(() => {
		this.#planLinks();
		this.#saveNewFinds();
	}, PLAN_INTERVAL_MS).unref();
	/** The exponent of the largest prime when the links were last planned. */
	#largestAtLastPlan = FIRST_EXPONENT;
	/**
	 * Joins wait until the cluster has started. They run one at a time, or two programs of one
	 * student could get the same id.
	 */
	#joinQueue: Promise<unknown> = this.#clusterStarted.promise;
	#changeTimer: NodeJS.Timeout | undefined;

	constructor(options: ClassroomOptions) {
		this.#options = options;
		this.#files = new ClassFiles(options.folder, () => ({
			records: this.#students.map(({ record }) => record),
			finds: this.#finds?.() ?? [],
		}));
	}

	get resultFiles(): readonly string[] {
		return this.#files.resultFiles;
	}

	/** Loads the students of an earlier run in the same folder. Returns their node ids. */
	async restore(): Promise<number[]> {
		return (await this.#files.load()).map((record) => this.#addStudent(record).record.id);
	}

	#addStudent(record: Student["record"]): Student {
		const student: Student = {
			record,
			connection: null,
			isManaged: false,
			node: null,
			condition: record.ended === "" ? "away" : "ended",
			since: 0,
		};
		this.#students.push(student);
		return student;
	}

	async open(port: number): Promise<void> {
		await once(this.#server.listen(port), "listening");
	}

	/**
	 * Called once the cluster is running; until then, students who connect have to wait. `finds`
	 * returns the primes that the network has found.
	 */
	admitStudents(finds: () => readonly Find[]): void {
		this.#finds = finds;
		// After a restart of the class, the programs find the same primes again. The original finders
		// must keep the credit.
		for (const { exponent, finder, found } of finds()) {
			this.#options.relay.creditFinder(exponent, finder, found * 1_000);
		}
		this.#clusterStarted.resolve();
	}

	/**
	 * Accepts a student's connection: a TCP socket, or a browser's WebSocket as a stream of lines.
	 * Its first message must be a request to join.
	 */
	accept(socket: Duplex): void {
		let hasAskedToJoin = false;
		let student: Student | null = null;
		const connection: StudentConnection = new StudentConnection(socket, {
			onMessage: (message) => {
				if (student !== null && message !== null) return this.#handleMessage(student, message);
				if (hasAskedToJoin) return;
				if (message?.type !== "joins") return connection.close();
				hasAskedToJoin = true;
				this.#pending.leave(connection);
				void this.#queueJoin(connection, message).then((joined) => (student = joined));
			},
			onFlood: () => student !== null && this.#setCondition(student, "flooding"),
		});
		// A whole class may share one IP address, so all connections count as one host (""). If too
		// many are pending, the oldest is closed.
		this.#pending.enter(connection, "")?.close();
		void connection.closed.then(() => this.#pending.leave(connection));
	}

	async #queueJoin(connection: StudentConnection, request: Partial<JoinRequest>): Promise<Student | null> {
		connection.setVersion(numberOf(request.version) ?? 1);
		const identity = identityOf(request);
		// After a change of network the student's old connection still looks open, as that of a second
		// program would.
		await Promise.all(this.#studentsWith(identity).flatMap((student) => student.connection?.closeIfDead() ?? []));
		const joined = this.#joinQueue.then(() => this.#join(connection, identity));
		this.#joinQueue = joined;
		return joined;
	}

	/**
	 * Starts a node for the student: the same node as before if the student is returning, otherwise a
	 * new one. Resolves with null if that fails.
	 */
	async #join(connection: StudentConnection, identity: Identity): Promise<Student | null> {
		const { nodes, addNode, startNode } = this.#options;
		if (!connection.isOpen) return null;
		const returning = this.#findReturning(identity);
		await closePreviousConnection(returning);
		// The previous node no longer exists if the class was restarted with other ports.
		const id = nodes().find((node) => node === returning?.record.id) ?? addNode();
		if (id === null) {
			connection.refuse("the class has no room for another node");
			return null;
		}
		const student = returning ?? this.#addStudent(newRecord(this.#uniqueName(identity.name)));
		Object.assign(student.record, { id, key: identity.key, ended: "" });
		student.connection = connection;
		student.isManaged = identity.isManaged;
		this.#setCondition(student, "starting");
		void connection.closed.then(
			() => student.connection === connection && student.condition !== "ended" && this.#setCondition(student, "away"),
		);
		startNode(id);
		this.#files.saveSoon();
		return student;
	}

	#studentsWith({ key, formerKeys }: Identity): Student[] {
		const known = this.#students.filter(({ record }) => record.key === key);
		return known.length > 0 ? known : this.#students.filter(({ record }) => formerKeys.includes(record.key));
	}

	/**
	 * Among the student's nodes, returns the one that the program asks for, or else one that no other
	 * program is using.
	 */
	#findReturning(identity: Identity): Student | undefined {
		const { key, formerKeys, requestedId } = identity;
		const requested = this.#students.find(
			({ record }) => record.id === requestedId && [key, ...formerKeys].includes(record.key),
		);
		// A connection that answers heartbeats has just proved to be alive. Of any other, that is
		// unknown.
		const isInUse = requested?.connection?.isOpen === true && requested.connection.answersHeartbeats;
		if (requested !== undefined && !isInUse) return requested;
		return this.#studentsWith(identity).find(({ connection }) => connection?.isOpen !== true);
	}

	/** Two students called ben are shown as "ben" and "ben 2". */
	#uniqueName(name: string): string {
		let unique = name;
		for (let count = 2; this.#students.some(({ record }) => record.name === unique); count++) {
			unique = `${name} ${count}`;
		}
		return unique;
	}

	/**
	 * Asks the student who owns this node id to start the program, and returns the cluster's handle
	 * on it. Returns null if no student owns the id.
	 */
	start(id: number, peers: readonly number[], { onHeld }: Partial<NodeEvents>): Program | null {
		const student = this.#students.find(({ record }) => record.id === id);
		if (student === undefined) return null;
		const { relay, nodes } = this.#options;
		const { connection } = student;
		const node = relay.join(id, student.record.name, (event) => connection?.send(event), onHeld);
		student.node = node;
		if (student.isManaged) node.acceptsBy = "reporting";
		connection?.send({
			type: "welcome",
			id,
			caller: relay.injectorId,
			peers: student.isManaged ? [] : peers,
			others: nodes().filter((other) => other !== id),
		});
		for (const other of this.#students) if (other !== student) other.connection?.send({ type: "meet", id });
		const kill = (): boolean => {
			const wasOpen = connection?.isOpen === true;
			connection?.close();
			return wasOpen;
		};
		// The node lasts as long as the connection. Without one it ends immediately, since only the
		// student can start the program.
		const ended = Promise.resolve(connection?.closed).then(() => {
			relay.leave(id);
			return LEFT_CLASS;
		});
		return {
			node,
			pid: process.pid,
			listening: connection?.listening.promise ?? Promise.resolve(false),
			ended,
			stop: kill,
			kill,
		};
	}

	#handleMessage(student: Student, message: Partial<StudentMessage>): void {
		const { record } = student;
		if (message.type === "listens") {
			student.connection?.listening.resolve(true);
			record.ended = "";
			this.#setCondition(student, message.isJudged === true ? "judging" : "listening");
		} else if (message.type === "passes") {
			const next = textOf(message.next, 200);
			// The page shows for how long a student has been working on the same rule.
			if (next !== record.next) student.since = Date.now() / 1_000;
			record.level = Math.max(0, Math.min(Math.floor(numberOf(message.level) ?? 0), MAX_JUDGE_LEVEL));
			record.next = next;
			record.rules = listOf(message.rules)
				.slice(0, MAX_RULES)
				.map((holds) => holds === true);
			record.best = betterOf(record.best, record.rules);
			if (student.node !== null && !student.isManaged) {
				student.node.acceptsBy = mayAccept(record) ? "receiving" : "sending";
			}
			while (record.passed.length < record.level) record.passed.push(Date.now() / 1_000);
			this.#setCondition(student, "judged");
			this.#reportChange();
			this.#files.saveSoon();
		} else if (message.type === "accepts") {
			student.node?.accept(numberOf(message.exponent) ?? 0);
		} else if (message.type === "scores") {
			const score = Math.ceil(numberOf(message.messages) ?? 0);
			if (score > 0) record.score = Math.min(score, record.score || Infinity);
			this.#reportChange();
			this.#files.saveSoon();
		} else if (message.type === "ends") {
			record.ended = textOf(message.words, 2_000);
			this.#setCondition(student, "ended");
			this.#files.saveSoon();
		} else if (message.type === "floods") this.#setCondition(student, "flooding");
		else if (isLinkEvent(message)) {
			const isWithinLimit = this.#options.relay.handleEvent({ ...message, from: record.id });
			if (!isWithinLimit) this.#setCondition(student, "flooding");
		}
	}

	#planLinks(): void {
		const { nodes, links } = this.#options.relay;
		const running = new Set(nodes.filter(({ isAwake }) => isAwake).map(({ id }) => id));
		const managed = this.#students.filter(
			({ isManaged, record, condition }) =>
				isManaged && running.has(record.id) && (condition === "judged" || condition === "flooding"),
		);
		const plan = planLinks({
			students: managed.map(({ record }) => record),
			builtIn: [...running].filter((id) => !this.#students.some(({ record }) => record.id === id)),
			informed: new Set(nodes.filter(({ largest }) => largest.exponent >= this.#largestAtLastPlan).map(({ id }) => id)),
			links,
		});
		this.#largestAtLastPlan = Math.max(...nodes.map(({ largest }) => largest.exponent));
		for (const { record, connection } of managed) connection?.send({ type: "peers", peers: plan.get(record.id)! });
	}

	#setCondition(student: Student, condition: Student["condition"]): void {
		if (student.condition === condition) return;
		student.condition = condition;
		student.since = Date.now() / 1_000;
		this.#reportChange();
	}

	#saveNewFinds(): void {
		const finders = (this.#finds?.() ?? []).map(({ finder }) => finder).join();
		if (finders !== this.#savedFinders) this.#files.saveSoon();
		this.#savedFinders = finders;
	}

	#reportChange(): void {
		if (this.#changeTimer !== undefined) return;
		this.#changeTimer = setTimeout(() => {
			this.#changeTimer = undefined;
			this.#options.onChange();
		}, CHANGE_DELAY_MS);
	}

	get students(): Lesson["students"] {
		return this.#students.map(({ record, condition, since }) => {
			const { id, name, level, next, rules, score, ended } = record;
			return { id, name, level, next, rules, score, condition, since, last_words: ended };
		});
	}

	get network(): ClassNetwork {
		const { nodes, links } = this.#options.relay;
		const primes = nodes.map(({ largest }) => largest).filter(({ exponent }) => exponent > FIRST_EXPONENT);
		const [record] = primes.toSorted((a, b) => b.exponent - a.exponent);
		const nameOf = (id: number): string =>
			this.#students.find((student) => student.record.id === id)?.record.name ?? String(id);
		return {
			nodes: nodes
				.map(({ id, name, largest }) => ({ id, name, largest: largest.exponent }))
				.toSorted((a, b) => a.id - b.id),
			links,
			record: record === undefined ? null : { exponent: record.exponent, finder: nameOf(record.finder) },
		};
	}

	/** Disconnects all students, who then wait for the class to restart, and writes the results. */
	async close(): Promise<void> {
		this.#server.close();
		clearInterval(this.#planTimer);
		for (const { connection } of this.#students) connection?.close();
		// During a restart the primes are not known yet, and the files of the last run are up to date.
		const isRestarting = this.#finds === null && this.#students.length > 0;
		if (!isRestarting) await this.#files.save();
	}
}

/** False if the student's latest result shows that the node is not yet able to accept a prime. */
function mayAccept({ rules, level, next }: StudentRecord): boolean {
	return rules.length > 0 ? abilitiesOf(rules).accepts : next === "" || level >= GOSSIP_LEVEL;
}

/** The valid parts of a request to join. */
type Identity = ReturnType<typeof identityOf>;

function identityOf(request: Partial<JoinRequest>) {
	const name = printableName(textOf(request.name), MAX_NAME_CHARACTERS);
	const key = typeof request.key === "string" ? request.key.slice(0, MAX_KEY_CHARACTERS) : name;
	// The first release knew a student's program by its name alone.
	const formerKeys = typeof request.formerKey === "string" ? [request.formerKey, name] : [];
	return { name, key, formerKeys, requestedId: request.id, isManaged: request.isManaged === true };
}

/** The node that used the previous connection must end before it can start again. */
async function closePreviousConnection(student: Student | undefined): Promise<void> {
	student?.connection?.close();
	await student?.connection?.closed;
	// Gives the cluster one turn of the event loop to notice that the node has ended.
	await new Promise(setImmediate);
}

function isLinkEvent(message: Partial<StudentMessage>): message is LinkEvent {
	if (message.type !== "dials" && message.type !== "says" && message.type !== "hangs up") return false;
	return (
		Number.isSafeInteger(message.link) &&
		Number.isSafeInteger(message.to) &&
		(message.type !== "says" || isLine(message.text))
	);
}

function isLine(text: unknown): boolean {
	return typeof text === "string" && !text.includes("\n") && Buffer.byteLength(text) <= MAX_TEXT_BYTES;
}
