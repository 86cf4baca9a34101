// Random lessons: students edit on several devices, go offline, rename themselves and are merged, and the class restarts
// on other ports. The class and the browsers' drafts are real. A line such as "passes 7" stands for code and its result.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Duplex, duplexPair } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Find } from "../../../src/status/merge-finds.ts";
import { Classroom } from "../../../src/teaching/classroom/classroom.ts";
import { readLines, sendMessage } from "../../../src/teaching/classroom/lines.ts";
import { MAX_CLASS_LINE_BYTES, type Welcome } from "../../../src/teaching/classroom/messages.ts";
import { Relay } from "../../../src/teaching/classroom/relay.ts";
import type { StudentRecord } from "../../../src/teaching/classroom/student-record.ts";
import { Drafts } from "../../../src/web/course/exercise/drafts.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";

const scoreOf = (code = ""): number => Number(/^passes (\d)/.exec(code)?.[1] ?? 0);
const rulesOf = (code: string): boolean[] => Array.from({ length: 9 }, (_, index) => index < scoreOf(code));

class Lesson {
	readonly folder = temporaryFolder();
	classroom!: Classroom;
	port = 0;
	finds: Find[] = [];

	async open(port: number): Promise<void> {
		const ids = Array.from({ length: 50 }, (_, index) => 100 * (port + 1) + index);
		const free = [...ids];
		this.port = port;
		this.finds = [];
		this.classroom = new Classroom({
			relay: new Relay(1),
			folder: this.folder,
			nodes: () => [],
			addNode: () => free.shift()!,
			startNode: (id) => void this.classroom.start(id, [], {}),
			onChange: () => {},
		});
		await this.classroom.restore(ids);
		this.classroom.admitStudents(() => this.finds);
	}

	async close(): Promise<StudentRecord[]> {
		await this.classroom.close();
		return JSON.parse(readFileSync(join(this.folder, "class.json"), "utf8")).students;
	}
}

/** A browser, which has a separate storage for each port of the class. */
class Device {
	readonly key: string;
	readonly #storages = [new Map<string, string>(), new Map<string, string>()];
	drafts!: Drafts;
	socket: Duplex | undefined;
	welcome!: Welcome;

	constructor(index: number) {
		this.key = `browser${index} Ada`;
	}

	load(port: number): void {
		const items = this.#storages[port]!;
		this.socket?.destroy();
		this.drafts = new Drafts(() => ({ getItem: (key) => items.get(key) ?? null, setItem: items.set.bind(items) }));
		this.drafts.openFor("Ada");
	}

	get code(): string {
		return this.drafts.code("exercise");
	}

	get isOnline(): boolean {
		return this.socket?.destroyed === false;
	}

	async connect({ classroom }: Lesson, newName = ""): Promise<void> {
		this.socket?.destroy();
		const [own, teachers] = duplexPair();
		own.on("close", () => teachers.destroy());
		teachers.on("close", () => own.destroy());
		this.socket = own.on("error", () => {});
		classroom.accept(teachers);

		sendMessage(own, { type: "joins", name: "Ada", newName, key: this.key, isManaged: true });
		this.welcome = await new Promise((resolve) => {
			readLines(own, MAX_CLASS_LINE_BYTES, (line) => {
				const message = JSON.parse(line);
				if (message.type === "welcome") resolve(message);
				else if (message.type === "heartbeat") setImmediate(() => own.write("\n"));
				else if (message.type === "refused") own.destroy();
			});
		});
		this.drafts.recover(this.welcome);
		await nextTurn();
	}

	async report(): Promise<void> {
		const { code } = this;
		const draft = { code, isPython: false, version: this.drafts.newVersion() };
		sendMessage(this.socket!, { type: "passes", level: Math.min(7, scoreOf(code)), rules: rulesOf(code), draft });
		await nextTurn();
	}
}

const step = fc.record({
	kind: fc.constantFrom("edit", "edit", "edit", "connect", "connect", "leave", "rename", "merge", "find", "restart"),
	device: fc.nat(2),
	value: fc.nat(9),
});

test("no best result falls or loses its code, and each prime has one finder", async () => {
	const property = fc.asyncProperty(fc.array(step, { minLength: 30, maxLength: 60 }), async (steps) => {
		const lesson = new Lesson();
		await lesson.open(0);
		const devices = [0, 1, 2].map((index) => new Device(index));
		for (const device of devices) device.load(0);
		/** The best score that each device has reported, and the code that each open page has written. */
		const best = new Map<string, number>();
		const seen = new Map<Drafts, Set<string>>();
		const found = new Set<number>();

		const report = async (device: Device): Promise<void> => {
			await device.report();
			best.set(device.key, Math.max(best.get(device.key) ?? 0, scoreOf(device.code)));
		};
		const restart = async (): Promise<void> => {
			const records = await lesson.close();
			for (const [key, score] of best) {
				const record = records.find((each) => [each.key, ...each.mergedKeys].includes(key))!;
				expect(record.best.filter(Boolean).length).toBeGreaterThanOrEqual(score);
				expect(rulesOf(record.bestDraft!.code)).toEqual(record.best);
				expect(rulesOf(record.draft!.code)).toEqual(record.rules);
			}

			const table = readFileSync(join(lesson.folder, "results.csv"), "utf8");
			const credited = Array.from(table.matchAll(/2\^(\d+)/g), ([, prime]) => Number(prime));
			expect([new Set(credited), credited.length]).toEqual([found, found.size]);
			expect([...table.matchAll(/,(\d) of 9,(\d) of 9,/g)].filter(([, latest, most]) => latest! > most!)).toEqual([]);
			expect(new Set(records.map(({ name }) => name)).size).toBe(records.length);
		};

		for (const [index, { kind, device: which, value }] of steps.entries()) {
			const device = devices[which]!;
			const { students } = lesson.classroom;
			if (kind === "edit") {
				device.drafts.edit("exercise", `passes ${value}, edit ${index}`);
				seen.set(device.drafts, (seen.get(device.drafts) ?? new Set<string>()).add(device.code));
				if (device.isOnline) await report(device);
			} else if (kind === "connect" || kind === "rename") {
				const before = device.code;
				await device.connect(lesson, kind === "rename" ? `Ada ${value}` : "");
				const kept = [device.code, ...device.drafts.earlier("exercise").map(({ code }) => code)];
				const wanted = [before, ...device.welcome.bestDrafts.map(({ code }) => code)];
				expect(kept).toEqual(expect.arrayContaining(wanted.filter((code) => code.startsWith("passes"))));

				// The page keeps its own line of work. Against code from elsewhere, only a later edit may stay.
				const { code = "" } = device.welcome.draft ?? {};
				const isOwn = seen.get(device.drafts)?.has(code) === true;
				const mayStay = editOf(code) === -1 || editOf(before) > editOf(code);
				expect(isOwn ? [before] : [code, ...(mayStay ? [before] : [])]).toContain(device.code);
				await report(device);
			} else if (kind === "leave") {
				device.socket?.destroy();
			} else if (kind === "merge" && students.length > 1) {
				lesson.classroom.merge(students[value % students.length]!.id, students[which % students.length]!.id);
			} else if (kind === "find" && students.length > 0) {
				const exponent = [19, 31, 127][value % 3]!;
				if (lesson.finds.some((each) => each.exponent === exponent)) continue;
				const finder = students[which % students.length]!.id;
				lesson.finds.push({ exponent, finder, found: Date.now() / 1_000 } as Find);
				found.add(exponent);
			} else if (kind === "restart") {
				await restart();
				await lesson.open(value % 2);
				for (const each of devices) each.load(lesson.port);
			}
			await nextTurn();
		}
		await restart();
	});
	await fc.assert(property, { numRuns: 40, endOnFailure: true });
});

function editOf(code: string): number {
	return Number(/edit (\d+)/.exec(code)?.[1] ?? -1);
}

test("a class of 4.0.0 keeps the code of a best result, and its copy replaces a draft of 4.0.0", async () => {
	const lesson = new Lesson();
	const device = new Device(0);
	const rules = rulesOf("passes 9");
	const record = {
		id: 100,
		name: "Ada",
		key: device.key,
		rules,
		best: rules,
		draft: { isPython: false, code: "passes 9" },
	};
	writeFileSync(join(lesson.folder, "class.json"), JSON.stringify({ students: [record], retiredIds: [] }));
	await lesson.open(0);
	device.load(0);
	device.drafts.edit("exercise", "passes 2");

	await device.connect(lesson);
	expect([device.code, device.drafts.earlier("exercise")[0]?.code]).toEqual(["passes 9", "passes 2"]);
	device.drafts.edit("exercise", "passes 1");
	await device.report();
	expect(await lesson.close()).toMatchObject([{ draft: { code: "passes 1" }, bestDraft: { code: "passes 9" } }]);
});
