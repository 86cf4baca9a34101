// The log lines that the outputs of the core produce, their rate limits, and their timestamps.
import { expect, test, vi } from "vitest";
import { EventRecorder } from "../../../src/daemon/logging/event-recorder.ts";
import { EventBus, type EventName } from "../../../src/daemon/logging/events.ts";
import { logEvents, type Logger } from "../../../src/daemon/logging/event-log.ts";
import { LOG_LINES } from "../../../src/daemon/logging/log-lines.ts";
import { SystemClock, unixSeconds } from "../../../src/peer/system-clock.ts";
import { SharedNetwork } from "../../simulation/shared-network.ts";

/** Returns a recorder, the fields of its events, and the lines of a log that subscribes to them. */
function startRecorder(now: () => number) {
	const lines: { readonly text: string; readonly fields: object }[] = [];
	const write = (fields: object, text: string): void => {
		lines.push({ text, fields });
	};

	const log = { debug: write, info: write, warn: write, error: write } as unknown as Logger;
	const events = new EventBus(5_001);
	const emitted: object[] = [];
	events.subscribe((_name, fields) => {
		emitted.push(fields);
	});
	return { recorder: new EventRecorder(events.emit, now), lines, emitted, ...logEvents(events, log, now) };
}

test("log lines that others can cause are limited per minute, and the number of omitted lines is logged once", () => {
	let now = 0;
	const { recorder, lines, emitted, linesWithheld } = startRecorder(() => now);

	/** Returns how many of a hundred thousand lines are written. */
	const flood = (name: EventName): number => {
		const before = lines.length;
		for (let line = 0; line < 100_000; line++) recorder.write(name, {});
		return lines.length - before;
	};

	const written = flood("claim-unverified");
	expect(written).toBeGreaterThan(50);
	expect(written).toBeLessThan(500);
	expect(emitted).toHaveLength(100_000);
	expect(linesWithheld()).toEqual(100_000 - written);

	const ban = { host: "lab1", minutes: 60 };
	for (now of [59_999, 60_000, 60_000]) recorder.write("banned", ban);

	const banned = { text: LOG_LINES.banned.text, fields: { node: 5_001, ...ban } };
	const omitted = { node: 5_001, of: LOG_LINES["claim-unverified"].text, lines: 100_000 - written };
	expect(lines.slice(written)).toEqual([
		banned,
		{ text: LOG_LINES["log-withheld"].text, fields: omitted },
		banned,
		banned,
	]);
	expect(flood("claim-unverified")).toBe(written);

	recorder.write("reset", {});
	expect(flood("claim-unverified")).toBe(written);
	// Lines about the node itself are not limited.
	expect(flood("prime-found")).toBe(100_000);
	expect(flood("message-received")).toBe(100_000);
});

test("the summaries of messages keep their released wording", () => {
	const { recorder, lines } = startRecorder(() => 0);
	const key = "k".repeat(43);
	const messages = [
		{ msg_type: "LEASE", data: [{ key, cells: [100, 200], seconds: 30 }] },
		{ msg_type: "WANT", data: [[key, 5, 2]] },
		{ msg_type: "RESULT", data: [{ key, seq: 5, records: [[11, "F", "23"]] }] },
	];
	for (const message of messages) {
		recorder.performed({ type: "message-received", message: message as never, duplicate: false }, 0);
	}
	expect(lines.map(({ fields }) => fields)).toMatchObject([
		{ about: "kkkkkkkk holds 2 cells from 100 for 30 s" },
		{ about: "2 pages of kkkkkkkk from 5" },
		{ about: "kkkkkkkk page 5, 1 record" },
	]);
});

test("nodes that search together log what happens, without fields that every line has anyway", { tags: "long" }, () => {
	const network = new SharedNetwork({ seed: 1, nodes: 3, from: 20_000, to: 21_800, secondsPerTest: 0.5 });
	const logs = network.daemons.map((daemon) => {
		const { recorder, ...log } = startRecorder(() => network.clock.now);
		daemon.onOutput = (output) => {
			recorder.performed(output, network.clock.now);
			if (output.type === "event") recorder.write(output.event, output.facts);
		};
		return log;
	});
	network.start();
	network.runUntilResolved(600_000);
	network.run(10_000);
	const lines = logs.flatMap((log) => log.lines);

	for (const fields of logs.flatMap((log) => log.emitted)) {
		for (const field of ["level", "time", "node", "msg"]) expect(fields).not.toHaveProperty(field);
	}

	const expected = [
		"page taken",
		"page written",
		"run taken",
		"prime found",
		"prime confirmed",
		"peer joined",
		"message sent",
		"range settled",
	];
	expect(lines.map(({ text }) => text)).toEqual(expect.arrayContaining(expected));
});

test("times follow the system clock, even if it is changed after the start", () => {
	const clock = new SystemClock();
	for (const offsetMs of [0, 3_600_000, -86_400_000]) {
		const now = Date.now() + offsetMs;
		vi.useFakeTimers({ toFake: ["Date"], now });
		expect(Math.abs(unixSeconds(clock.now()) - now / 1_000)).toBeLessThan(2);
		vi.useRealTimers();
	}
});

test("a node that meets a hundred peers twice in a minute leaves out no line", () => {
	const { recorder, linesWithheld } = startRecorder(() => 0);
	for (let line = 0; line < 200; line++) recorder.write("peer-joined", { peer: line % 100 });
	expect(linesWithheld()).toBe(0);
});
