// A class on a machine whose ports are partly in use, and a class of a hundred.
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { afterEach, expect, onTestFinished, test } from "vitest";
import type { ClusterState } from "../../../src/http/contract.ts";
import type { NodeState } from "../../../src/status/node-state.ts";
import type { ClassNetwork } from "../../../src/teaching/classroom/messages.ts";
import { PORT_OFFSET } from "../../../src/teaching/classroom/programs.ts";
import { ScriptedStudent } from "../../teaching/classroom/scripted-student.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

/** `more` returns further options, given a free port. */
async function startClass(more: (visitors: number) => Promise<readonly string[]> | readonly string[]) {
	// The three built-in nodes listen PORT_OFFSET above their ids.
	const first = await freePorts(3 + PORT_OFFSET + 3);
	const [http, port, visitors, basePort] = [first, first + 1, first + 2, first + 3];
	const options = { "base-port": basePort, http, port, "data-dir": bed.folder() };
	const teacher = bed.run([
		"class",
		...Object.entries(options).map(([name, value]) => `--${name}=${value}`),
		...(await more(visitors)),
	]);
	return { teacher, basePort, http, port, visitors };
}

const getJson = async <T>(port: number, path: string): Promise<T> =>
	(await (await fetch(`http://127.0.0.1:${port}/${path}`)).json()) as T;

async function occupy(port: number): Promise<void> {
	const server = createServer().listen(port, "0.0.0.0");
	onTestFinished(() => {
		server.close();
	});
	await once(server, "listening");
}

test("a class exits if the port that was given for browsers is in use, before it invites anybody", async () => {
	const { teacher, visitors, port } = await startClass(async (free) => {
		await occupy(free);
		return [`--visitors=${free}`];
	});
	// A student who is waiting for the class to restart must not keep it alive.
	const attempts = setInterval(
		() =>
			connect(port, "127.0.0.1")
				.on("error", () => {})
				.resume()
				.write('{"type":"joins","name":"ben"}\n'),
		20,
	);
	onTestFinished(() => clearInterval(attempts));
	expect((await teacher.ended).code).toBe(1);
	expect(teacher.stderr).toBe(
		`gimps-node: port ${visitors} is in use: choose another port with --visitors, 1024 or higher\n`,
	);
});

test("a class runs without a page for browsers, and the public URL names the host in its command", async () => {
	const { teacher, http, port } = await startClass(() => [
		"--visitors=off",
		"--public-url=https://primes.school.example",
	]);
	expect(await until("the page answers", () => getJson(http, "visitors"))).toMatchObject({ url: null });
	expect((await getJson<ClusterState>(http, "cluster")).lesson!.invitation).toContain(
		`--join primes.school.example:${port}`,
	);
	expect(teacher.stderr).not.toContain("browser");
});

test("a hundred students join at once, and all are connected to the network", { tags: "long" }, async () => {
	const { basePort, http, port, visitors } = await startClass((free) => [`--visitors=${free}`]);
	await until("the class is open", () => getJson(visitors, "network"));

	const students = await Promise.all(
		Array.from({ length: 100 }, (_, index) => ScriptedStudent.join(port, { name: `student ${index}` })),
	);
	const ids = new Set(students.map(({ id }) => id));
	expect(ids.size).toBe(100);
	// A program listens PORT_OFFSET above its id, and needs the ports that are the ids of the others.
	expect([...ids, basePort, basePort + 1, basePort + 2].filter((id) => ids.has(id + PORT_OFFSET))).toEqual([]);

	for (const student of students) student.send({ type: "listens" });
	for (const student of students) {
		student.dial(student.peers[0]!);
		await until("a built-in node answers", () =>
			student.received.some((message) => JSON.stringify(message).includes("PONG")),
		);
	}

	const last = Math.max(...ids);
	expect(await until("the last node has a state", () => getJson<NodeState>(http, `${last}/state`))).toMatchObject({
		id: last,
	});
	expect((await getJson<ClassNetwork>(visitors, "class/network")).nodes).toHaveLength(103);
});
