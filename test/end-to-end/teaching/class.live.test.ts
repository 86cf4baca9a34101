// A class: three machines join with the command that the teacher's machine prints, and each gets
// its own number.
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { ClusterState } from "../../../src/http/contract.ts";
import type { Find } from "../../../src/status/merge-finds.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { CLI, DaemonProcess } from "../../helpers/daemon-process.ts";
import { HttpClient, labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { descendants } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";
import { skipFor } from "../../helpers/skip.ts";

const skipReason = labSkipReason();
const STUDENTS = ["anna", "ben", "clara"];
/** Longer than the restart of the teacher's program takes. */
const WAIT_SECONDS = "20";
const PROGRAM = `${process.execPath} ${fileURLToPath(new URL("../../teaching/classroom/flood-node.js", import.meta.url))} {port} {peers}`;

let folder: string;
let lab: NetworkLab;
const processes: DaemonProcess[] = [];
const on = (host: string, args: readonly string[]): DaemonProcess => {
	const started = new DaemonProcess(args, { program: [...lab.on(host), process.execPath, CLI] });
	processes.push(started);
	return started;
};

/**
 * Sends SIGINT to gimps-node itself, because the command that enters its network namespace does not
 * forward signals.
 */
const interrupt = ({ pid }: DaemonProcess): void => {
	process.kill(descendants(pid)[0]!, "SIGINT");
};

beforeAll(async () => {
	if (skipReason !== undefined) return;
	folder = temporaryFolder();
	lab = await NetworkLab.open(["teacher", ...STUDENTS], join(folder, "hosts"));
});

afterAll(async () => {
	await lab?.close();
	await Promise.all(processes.map(({ ended }) => ended));
});

test(
	"three machines join with the printed command, get different numbers, and rejoin after they or the teacher have restarted",
	{ ...skipFor(skipReason), tags: "long" },
	async () => {
		const teach = (): DaemonProcess => on("teacher", ["class", "--data-dir", join(folder, "class")]);
		let teacher = teach();
		const line = await until(
			"the line is printed",
			() => /^ {2}node bin\/gimps-node\.js (class --join \S+)$/m.exec(teacher.stderr)?.[1],
		);
		expect(line).toBe("class --join 10.77.0.1:7200");

		const enter = (host: string): DaemonProcess =>
			on(host, [
				...line.split(" "),
				"--name",
				host === "clara" ? "ben" : host,
				"--wait",
				WAIT_SECONDS,
				"--data-dir",
				join(folder, host),
				"--",
				...PROGRAM.split(" "),
			]);

		const students = STUDENTS.map(enter);
		const client = new HttpClient(lab.on("teacher"));
		const ask = <T>(path: string): Promise<T> => client.json<T>(`http://127.0.0.1:8080/${path}`);
		const lesson = await until("all three are there", async () => {
			const state = await ask<ClusterState>("cluster");
			return state.lesson?.students.length === 3 && state.lesson;
		});
		expect(lesson.students.map(({ name }) => name).toSorted()).toEqual(["anna", "ben", "ben 2"]);
		expect(new Set(lesson.students.map(({ id }) => id)).size).toBe(3);

		await until("the judge passes level 1", async () =>
			(await ask<ClusterState>("cluster")).lesson!.students.every(({ level }) => level >= 1),
		);
		await until("the page lists no finds", async () => (await ask<Find[]>("nodes/finds")).length === 0);

		// A student who leaves and returns gets the same number again.
		const [anna] = lesson.students.filter(({ name }) => name === "anna");
		interrupt(students[0]!);
		await until(
			"she has left",
			async () => (await ask<ClusterState>("cluster")).nodes.find(({ id }) => id === anna!.id)?.pid === null,
		);

		const back = enter("anna");
		await until("she is back", () => back.stderr.includes(`you are node ${anna!.id} of the class`));

		// The students' programs keep running while the teacher's program restarts.
		interrupt(teacher);
		await teacher.ended;
		teacher = teach();
		await until("all three take part again", async () => {
			const { students: here } = (await ask<ClusterState>("cluster")).lesson!;
			return here.length === 3 && here.every(({ condition }) => condition !== "away");
		});
		interrupt(teacher);
		expect((await back.ended).code).toBe(1);
		expect(back.stderr).toContain("the class has ended, or cannot be reached");
	},
);
