// Tests when the reservations of other keys time out.
import { expect, it } from "vitest";
import { isPrime } from "../../../src/search/exponents.ts";
import { DAY_MS } from "../../../src/search/limits.ts";
import { type Notice, reservationToWire } from "../../../src/search/notices.ts";
import { SharedSearch } from "../../../src/search/shared/shared-search.ts";
import type { StoredAgenda } from "../../../src/search/shared/stored-agenda.ts";

const EXPONENT = 5_000_077;
const NOW = 100 * DAY_MS;
const [TRUSTED, HONEST, LIAR] = [1, 2, 3];

/** A node whose tests take a day, after a start at NOW with these notices in its database. */
function start(stored: readonly Notice[] = [], agenda?: StoredAgenda) {
	const search = new SharedSearch(
		{ key: "own", from: 5_000_000, to: 9_000_000, workers: 1, testsAtOnce: 1, doubleCheck: 0 },
		{
			random: () => 0.5,
			sign: () => "",
			hash: () => "",
			secondsPerTest: () => 86_400,
			shareDone: () => 0,
			isFactor: () => false,
		},
	);
	const journals = ["own", "trusted", "honest", "liar"].map((key) => ({ key, seq: 1, hash: "hash01", bytes: 100 }));
	const restored = {
		journals,
		forks: [],
		lease: null,
		known: ["trusted"],
		wrong: [],
		needsRecovery: false,
		unwritten: [],
		agenda,
	};
	search.handle(NOW, { type: "start", restored });
	search.handle(NOW, { type: "restored-records", records: { rows: new Uint32Array(0), finders: [], notices: stored } });
	search.handle(NOW, { type: "loaded" });
	const { reservations } = search.scheduler;
	return {
		reservations,
		holdersAt: (now: number) => reservations.rivalsOf(now, EXPONENT).map(({ key }) => key),
		/** Returns the agenda that the node stores. */
		stop: () =>
			search
				.handle(NOW, { type: "stop" })
				.flatMap((output) => (output.type === "store" && output.change.agenda) || [])[0],
	};
}

function notice(key: number, writtenAt: number, exponent = EXPONENT): Notice {
	return { key, time: writtenAt / 1_000, record: reservationToWire(exponent, 0.5) };
}

it("a backdated reservation does not shorten those of other keys", () => {
	const { reservations, holdersAt } = start();
	reservations.onNotice(NOW, notice(LIAR, NOW - 50 * DAY_MS));
	for (const key of [TRUSTED, HONEST]) reservations.onNotice(NOW, notice(key, NOW));
	expect([0, 9, 26].map((days) => holdersAt(NOW + days * DAY_MS))).toEqual([[TRUSTED, HONEST], [TRUSTED], []]);
});

it.each([TRUSTED, HONEST])("after a restart, a backdated reservation does not shorten that of key %i", (key) => {
	const backdated = notice(LIAR, NOW - 50 * DAY_MS);
	expect(start([backdated, notice(key, NOW)]).holdersAt(NOW)).toEqual([key]);
	const { reservations, holdersAt } = start([backdated]);
	reservations.onNotice(NOW, notice(key, NOW));
	expect(holdersAt(NOW)).toEqual([key]);
});

it("neither a restart nor another key restarts the timeout", () => {
	const notices = [notice(HONEST, NOW - 7 * DAY_MS), notice(LIAR, NOW)];
	const before = start();
	for (const each of notices) before.reservations.onNotice(1_000 * each.time, each);
	const { holdersAt } = start(notices, before.stop());
	expect([holdersAt(NOW), holdersAt(NOW + 2 * DAY_MS)]).toEqual([[HONEST, LIAR], []]);
});

it("a key cannot restart the timeout by ending its reservation while the node is off", () => {
	const ended = { ...notice(LIAR, NOW - DAY_MS), record: reservationToWire(EXPONENT, null) };
	const { holdersAt } = start([notice(LIAR, NOW - 7 * DAY_MS), ended, notice(LIAR, NOW)]);
	expect([holdersAt(NOW), holdersAt(NOW + 2 * DAY_MS)]).toEqual([[LIAR], []]);
});

it("reserving very many other exponents does not restart the timeout", () => {
	const { reservations, holdersAt } = start();
	const later = NOW + 9 * DAY_MS;
	reservations.onNotice(NOW, notice(LIAR, NOW));
	for (let exponent = EXPONENT + 2; exponent < 6_100_000; exponent += 2)
		if (isPrime(exponent)) reservations.onNotice(later, notice(LIAR, later, exponent));
	reservations.onNotice(later, notice(LIAR, later));
	expect(holdersAt(later)).toEqual([]);
});
