// The teacher's side of `gimps-node class` (student.ts is the other side). It accepts a connection for each student's program, makes the program a node of
// the teacher's cluster, and records how far each student has got with the judge, the conformance test of the course.
// A student normally keeps the same node id after a disconnection or a restart of either side, and can send messages only on the links of that node.
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { attempt } from "../../common/attempt.ts";
import { printableName } from "../../common/printable-name.ts";
import type { Rate } from "../../common/token-bucket.ts";
import type { Lesson, Student as ShownStudent } from "../../http/contract.ts";
import { type Find, TEST_BROADCAST_EXPONENT } from "../../http/finds.ts";
import { fieldsOf, listOf, numberOf, parseLike, textOf } from "../../http/schema.ts";
import { PendingConnections } from "../../net/admission.ts";
import { readIfPresent, writeAtomically } from "../../platform/atomic-file.ts";
import type { ExitStatus, NodeEvents } from "../cluster/node-process.ts";
import { readLines, sendMessage } from "./lines.ts";
import type { TeacherMessage, StudentMessage, JoinRequest, LinkEvent } from "./messages.ts";
import type { Program } from "./programs.ts";
import type { Relay } from "./relay.ts";

/** A silent connection is closed after this time. Students send a heartbeat every 5 s. */
const IDLE_TIMEOUT_MS = 20_000;
/** Limits the connections that have not asked to join yet. Far below the usual limit of 1,024 open files. */
const MAX_PENDING_CONNECTIONS = 128;
const MAX_NAME_CHARACTERS = 24;
const MAX_JUDGE_LEVEL = 11;
/** Enough for a program with ten links, each with a hundred messages a second. */
const STUDENT_RATE: Rate = { burst: 3_000, perSecond: 1_000 };
const LEFT_CLASS: ExitStatus = { description: "was ended by the student", isSuccess: true, stderrTail: "", hasLeftClass: true };

/** What class.json stores about a student. When the file is read, these values replace missing or invalid ones. */
const DEFAULT_RECORD = {
	id: 0,
	name: "",
	/** An opaque string from the request to join, by which a returning student is recognised. Not a cryptographic key. */
	key: "",
	/** The judge's latest result: the highest level that the node passes, and the first rule that it breaks. */
	level: 0,
	next: "",
	/** When each level was first passed, in Unix seconds, beginning with level 1. The 0 only gives parseLike() the type of the elements. */
	passed: [0],
	/** How the student's program exited, with its last output; "" if it has not. */
	ended: "",
};

/** One node of a student. A student who runs several programs has one of these for each. */
interface Student {
	readonly record: typeof DEFAULT_RECORD;
	/** The latest connection, open or closed; null if the student has not connected since this process started. */
	connection: Connection | null;
	/** The status that the page shows, and when it began, in Unix seconds. */
	condition: ShownStudent["condition"];
	since: number;
}

interface Connection {
	readonly socket: Duplex;
	readonly closed: Promise<unknown>;
	/** Resolves with true when the student's node accepts connections, or with false if the student disconnects before that. */
	readonly listening: PromiseWithResolvers<boolean>;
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
	/** Called when a student's status changes, and for each result of the judge. */
	readonly onChange: () => void;
}

export class Classroom {
	readonly resultsFile: string;
	readonly #recordsFile: string;
	readonly #options: ClassroomOptions;
	readonly #students: Student[] = [];
	readonly #server = createServer((socket) => this.accept(socket)).unref();
	readonly #pending = new PendingConnections<Duplex>(MAX_PENDING_CONNECTIONS, Math.random);
	readonly #clusterStarted = Promise.withResolvers<void>();
	#finds: () => readonly Find[] = () => [];
	/** Joins wait until the cluster has started. They run one at a time, or two programs of one student could get the same id. */
	#joinQueue: Promise<unknown> = this.#clusterStarted.promise;
	/** Saves run one at a time, since they use the same temporary files. */
	#saveQueue: Promise<void> = Promise.resolve();

	constructor(options: ClassroomOptions) {
		this.#options = options;
		this.#recordsFile = join(options.folder, "class.json");
		this.resultsFile = join(options.folder, "results.csv");
	}

	/** Loads the students of an earlier run in the same folder. Returns their node ids. */
	async restore(): Promise<number[]> {
		const text = (await readIfPresent(this.#recordsFile))?.toString() ?? "";
		const { students } = fieldsOf(attempt<unknown>(() => JSON.parse(text), {}));
		for (const record of listOf(students).map((raw) => parseLike(DEFAULT_RECORD, raw))) if (record.id > 0) this.#addStudent(record);
		return this.#students.map(({ record }) => record.id);
	}

	#addStudent(record: Student["record"]): Student {
		const student: Student = { record, connection: null, condition: record.ended === "" ? "away" : "ended", since: 0 };
		this.#students.push(student);
		return student;
	}

	async open(port: number): Promise<void> {
		await once(this.#server.listen(port), "listening");
	}

	/** Called once the cluster is running; until then, students who connect have to wait. `finds` returns the primes that the network has found. */
	admitStudents(finds: () => readonly Find[]): void {
		this.#finds = finds;
		// After a restart of the class, the programs find the same primes again. The original finders must keep the credit.
		for (const { exponent, finder, found } of finds()) this.#options.relay.creditFinder(exponent, finder, found * 1_000);
		this.#clusterStarted.resolve();
	}

	/** Accepts a student's connection: a TCP socket, or a browser's WebSocket as a stream of lines. Its first message must be a request to join. */
	accept(socket: Duplex): void {
		let hasAskedToJoin = false;
		let student: Student | null = null;
		const idleTimer = setTimeout(() => socket.destroy(), IDLE_TIMEOUT_MS).unref();
		socket.on("error", () => {}).on("data", () => idleTimer.refresh());
		// A whole class may share one IP address, so all connections count as one host (""). If too many are pending, the oldest is closed.
		this.#pending.enter(socket, "")?.destroy();
		const closed = new Promise((resolve) => socket.once("close", resolve));
		socket.once("close", () => {
			this.#pending.leave(socket);
			clearTimeout(idleTimer);
		});
		const onLine = (line: string): void => {
			const message = attempt<Partial<StudentMessage> | null>(() => JSON.parse(line), null);
			if (student !== null && message !== null) return this.#handleMessage(student, message);
			if (hasAskedToJoin) return;
			if (message?.type !== "joins") return void socket.destroy();
			hasAskedToJoin = true;
			this.#pending.leave(socket);
			const connection = { socket, closed, listening: Promise.withResolvers<boolean>() };
			this.#joinQueue = this.#joinQueue.then(() => this.#join(connection, message)).then((joined) => void (student = joined));
		};
		readLines(socket, onLine, { rate: STUDENT_RATE, onExceeded: () => student !== null && this.#setCondition(student, "flooding") });
	}

	/** Starts a node for the student: the same node as before if the student is returning, otherwise a new one. Resolves with null if the cluster is full. */
	async #join(connection: Connection, request: Partial<JoinRequest>): Promise<Student | null> {
		const { nodes, addNode, startNode } = this.#options;
		const name = printableName(textOf(request.name), MAX_NAME_CHARACTERS);
		const key = typeof request.key === "string" ? request.key.slice(0, 64) : name;
		const returning = this.#findReturning(key, request.id);
		await closePreviousConnection(returning);
		// The previous node no longer exists if the class was restarted with other ports.
		const id = nodes().find((node) => node === returning?.record.id) ?? addNode();
		if (id === null) {
			sendMessage(connection.socket, { type: "refused", reason: "the class has no room for another node" });
			connection.socket.end();
			return null;
		}
		const student = returning ?? this.#addStudent({ ...DEFAULT_RECORD, name: this.#uniqueName(name), key, passed: [] });
		student.record.id = id;
		student.record.ended = "";
		student.connection = connection;
		this.#setCondition(student, "starting");
		void connection.closed.then(() => this.#onDisconnected(student, connection));
		startNode(id);
		void this.#queueSave();
		return student;
	}

	/** Among the nodes that were created for this key, returns the one that the program asks for, or else one that no other program is using. */
	#findReturning(key: string, requestedId: number | undefined): Student | undefined {
		const candidates = this.#students.filter(({ record }) => record.key === key);
		const disconnected = candidates.find(({ connection }) => connection === null || connection.socket.destroyed);
		return candidates.find(({ record }) => record.id === requestedId) ?? disconnected;
	}

	#onDisconnected(student: Student, connection: Connection): void {
		connection.listening.resolve(false);
		if (student.connection === connection && student.condition !== "ended") this.#setCondition(student, "away");
	}

	/** Two students called ben are shown as "ben" and "ben 2". */
	#uniqueName(name: string): string {
		let unique = name;
		for (let count = 2; this.#students.some(({ record }) => record.name === unique); count++) unique = `${name} ${count}`;
		return unique;
	}

	/** Asks the student who owns this node id to start the program, and returns the cluster's handle on it. Returns null if no student owns the id. */
	start(id: number, peers: readonly number[], { onHeld }: Partial<NodeEvents>): Program | null {
		const student = this.#students.find(({ record }) => record.id === id);
		if (student === undefined) return null;
		const { relay, nodes } = this.#options;
		const { connection } = student;
		const node = relay.join(id, student.record.name, (event) => sendTo(student, event), onHeld);
		sendTo(student, { type: "welcome", id, caller: relay.injectorId, peers, others: nodes().filter((other) => other !== id) });
		for (const other of this.#students) if (other !== student) sendTo(other, { type: "meet", id });
		const kill = (): boolean => {
			const wasOpen = connection?.socket.destroyed === false;
			connection?.socket.destroy();
			return wasOpen;
		};
		// The node lasts as long as the connection. Without one it ends immediately, since only the student can start the program.
		const ended = Promise.resolve(connection?.closed).then(() => {
			relay.leave(id);
			return LEFT_CLASS;
		});
		return { node, pid: process.pid, listening: connection?.listening.promise ?? Promise.resolve(false), ended, stop: kill, kill };
	}

	#handleMessage(student: Student, message: Partial<StudentMessage>): void {
		const { record } = student;
		if (message.type === "listens") {
			student.connection?.listening.resolve(true);
			record.ended = "";
			this.#setCondition(student, message.isJudged === true ? "judging" : "listening");
		} else if (message.type === "passes") {
			record.level = Math.min(numberOf(message.level) ?? 0, MAX_JUDGE_LEVEL);
			record.next = textOf(message.next, 200);
			while (record.passed.length < record.level) record.passed.push(Date.now() / 1_000);
			this.#setCondition(student, "judged");
			void this.#queueSave();
		} else if (message.type === "ends") {
			record.ended = textOf(message.words, 2_000);
			this.#setCondition(student, "ended");
			void this.#queueSave();
		} else if (message.type === "floods") this.#setCondition(student, "flooding");
		else if (isLinkEvent(message)) {
			const isWithinLimit = this.#options.relay.handleEvent({ ...message, from: record.id });
			if (!isWithinLimit) this.#setCondition(student, "flooding");
		}
	}

	#setCondition(student: Student, condition: Student["condition"]): void {
		// A repeated "judged" is a change, because it comes with a new result.
		if (student.condition === condition && condition !== "judged") return;
		student.condition = condition;
		student.since = Date.now() / 1_000;
		this.#options.onChange();
	}

	get students(): Lesson["students"] {
		return this.#students.map(({ record, condition, since }) => {
			const { id, name, level, next, ended } = record;
			return { id, name, level, next, condition, since, last_words: ended };
		});
	}

	/** Disconnects all students, who then wait for the class to restart, and writes the results. */
	async close(): Promise<void> {
		this.#server.close();
		for (const { connection } of this.#students) connection?.socket.destroy();
		await this.#queueSave();
	}

	/** A failed save is harmless unless the caller awaits it: a folder that cannot be written to must not end the class. */
	#queueSave(): Promise<void> {
		const saved = this.#saveQueue.then(() => this.#save());
		this.#saveQueue = saved.catch(() => {});
		return saved;
	}

	/** Writes the students' records as JSON, and their results as a CSV table for the teacher. */
	async #save(): Promise<void> {
		const records = this.#students.map(({ record }) => record);
		await writeAtomically(this.#recordsFile, [JSON.stringify({ students: records }, null, "\t")]);
		const finds = this.#finds().filter(({ exponent }) => exponent !== TEST_BROADCAST_EXPONENT);
		const rows = records.map(({ id, name, level, next, passed }) => {
			const primes = finds.filter(({ finder }) => finder === id).map(({ exponent }) => `2^${exponent} - 1`);
			return [name, id, level, passed.map((at) => new Date(at * 1_000).toISOString()).join(" "), next, primes.join(", ")];
		});
		const table = [["name", "node", "level passed", "levels passed at", "next rule", "primes found"], ...rows];
		await writeAtomically(this.resultsFile, [table.map((row) => `${row.map(escapeCsv).join(",")}\r\n`).join("")]);
	}
}

/** If a student's machine lost its network, the old connection may still look open here. The node that used it must end before it can start again. */
async function closePreviousConnection(student: Student | undefined): Promise<void> {
	student?.connection?.socket.destroy();
	await student?.connection?.closed;
	// Gives the cluster one turn of the event loop to notice that the node has ended.
	await new Promise(setImmediate);
}

function sendTo({ connection }: Student, message: TeacherMessage): void {
	if (connection !== null) sendMessage(connection.socket, message);
}

function isLinkEvent(message: Partial<StudentMessage>): message is LinkEvent {
	if (message.type !== "dials" && message.type !== "says" && message.type !== "hangs up") return false;
	const isTextValid = message.type !== "says" || (typeof message.text === "string" && !message.text.includes("\n"));
	return Number.isSafeInteger(message.link) && Number.isSafeInteger(message.to) && isTextValid;
}

/** Also puts an apostrophe before a leading "=", "+", "-" or "@", so that a spreadsheet does not run a student's name as a formula. */
function escapeCsv(value: string | number): string {
	const text = String(value).replace(/^[=+\-@]/, "'$&");
	return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
