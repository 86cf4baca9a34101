// A student without a program: a plain connection to a class, through which a test sends what it likes.
import { connect, type Socket } from "node:net";
import { readLines, sendMessage } from "../../../src/lab/programs/lines.ts";
import {
	CLASS_VERSION,
	type JoinRequest,
	MAX_CLASS_LINE_BYTES,
	type StudentMessage,
	type TeacherMessage,
} from "../../../src/lab/programs/messages.ts";
import { until } from "../../end-to-end/until.ts";

export class ScriptedStudent {
	readonly socket: Socket;
	readonly received: TeacherMessage[] = [];
	/** False imitates a laptop that has left the network without closing its connection. */
	isReachable = true;
	id = 0;
	peers: readonly number[] = [];

	/** Resolves once the class has admitted the student. From then on its node answers each PING. */
	static async join(port: number, request: Omit<JoinRequest, "type">): Promise<ScriptedStudent> {
		const student = new ScriptedStudent(port);
		student.send({ type: "joins", version: CLASS_VERSION, ...request });
		await until(`${request.name} is admitted`, () => student.id > 0);
		return student;
	}

	private constructor(port: number) {
		this.socket = connect(port, "127.0.0.1").on("error", () => {});
		readLines(this.socket, MAX_CLASS_LINE_BYTES, (line) => this.isReachable && this.#handle(JSON.parse(line)));
	}

	send(message: StudentMessage): void {
		sendMessage(this.socket, message);
	}

	/** Opens a link and greets the peer. Returns the link's number. */
	dial(to: number): number {
		const link = this.id * 2 ** 32 + to;
		this.send({ type: "dials", link, from: this.id, to });
		this.say(link, to, { msg_type: "PING" });
		return link;
	}

	say(link: number, to: number, fields: object): void {
		const message = { msg_id: Math.round(performance.now() * 1_000), msg_forwarder: this.id, msg_originator: this.id, ttl: 0, data: null };
		this.send({ type: "says", link, from: this.id, to, text: JSON.stringify({ ...message, ...fields }) });
	}

	#handle(message: TeacherMessage): void {
		this.received.push(message);
		if (message.type === "heartbeat") this.socket.write("\n");
		else if (message.type === "welcome") [this.id, this.peers] = [message.id, message.peers];
		else if (message.type === "says" && message.text.includes('"PING"')) this.say(message.link, message.from, { msg_type: "PONG" });
	}
}
