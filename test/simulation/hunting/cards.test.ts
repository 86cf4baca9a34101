/** @module-tag long */
// Graphics cards in a search near 160 million, where a test takes a core a month.
import { expect, it } from "vitest";
import { DAY_MS } from "../../../src/search/limits.ts";
import { SEED } from "../../helpers/seed.ts";
import { simulateClub } from "./card-club.ts";
import { CardMachine } from "./card-machine.ts";
import type { Machine } from "./machine.ts";
import { HOUR_MS, Volunteers } from "./volunteers.ts";

const CORE = { from: 160_000_000, to: 160_020_000, workers: 1, testMs: 30 * DAY_MS };
const DESKTOP = { ...CORE, workers: 0, cores: 4, speedups: [100] };

it("a card is busy, and five slow members beside it lose no test", async ({ annotate }) => {
	const world = new Volunteers(SEED);
	// The card gets through much of this range, so it would meet the members' exponents.
	const range = { to: CORE.from + 5_000 };
	const members = Array.from({ length: 5 }, () => world.add({ ...CORE, ...range }));
	for (const member of members) member.start();
	world.run(28 * DAY_MS);
	const begun = members.map((member) => [...member.running.keys()][0]!);
	// One is away for as long as 26 tests take on the card.
	world.clock.after(DAY_MS, () => members[0]!.stop());
	world.clock.after(9 * DAY_MS, () => members[0]!.start());
	const desktop = new CardMachine(world, { ...DESKTOP, ...range, workers: 4 });

	const [busy] = await desktop.run(11 * DAY_MS);
	await annotate(`the card was busy for ${(100 * busy!).toFixed(1)} % of the time`);
	expect(busy).toBeGreaterThan(0.95);
	expect(desktop.events).toEqual([]);
	expect(members.map(({ tested }) => tested[0]?.exponent)).toEqual(begun);
	const keptBy = ({ tested, running }: Machine): number[] => [
		...tested.map(({ exponent }) => exponent),
		...running.keys(),
	];
	const all = world.machines.flatMap(keptBy);
	expect(new Set(all).size, "no exponent is tested twice").toBe(all.length);
	for (const member of members) {
		const workedOn = [...member.work.keys()].filter((exponent) => member.workOn(exponent) > HOUR_MS);
		expect(keptBy(member)).toEqual(expect.arrayContaining(workedOn));
	}
	expect(members.flatMap(({ checked }) => checked).length).toBeGreaterThan(25);
});

it("unequal cards are all busy, also during the second run of a prime", async () => {
	const desktop = new CardMachine(new Volunteers(SEED), { ...DESKTOP, speedups: [100, 100, 20] });
	desktop.findsPrime = true;
	expect(Math.min(...(await desktop.run(6 * DAY_MS)))).toBeGreaterThan(0.95);
	expect(desktop.events).toEqual(["second run"]);
});

it("a node says that its processor cannot keep up, and does not reserve ever more", async () => {
	const desktop = new CardMachine(new Volunteers(SEED), { ...DESKTOP, cores: 0.2 });
	await desktop.run(12 * DAY_MS);
	expect(desktop.events).toContain("processor-behind");
	expect(desktop.testCount).toBeLessThan(10);
});

it("a broken card is paused while the other works, and returns when it is repaired", async () => {
	const desktop = new CardMachine(new Volunteers(SEED), { ...DESKTOP, speedups: [100, 100] });
	desktop.cards[0]!.isBroken = true;
	const [, working] = await desktop.run(4 * DAY_MS);
	expect(working).toBeGreaterThan(0.95);
	expect(desktop.dispatcher.warnings()).toEqual([expect.stringMatching(/^card 1 is paused .*no device/)]);
	expect(desktop.events.length).toBeLessThan(15);

	desktop.cards[0]!.isBroken = false;
	await desktop.run(DAY_MS);
	expect(Math.min(...(await desktop.run(3 * DAY_MS)))).toBeGreaterThan(0.95);
	expect(desktop.dispatcher.warnings()).toEqual([]);
});

it("in a club with a built-in card and eight cores, the card is busy and each proof is checked about once", async () => {
	const figures = await simulateClub({ seed: SEED, days: 12, cards: 1, cores: 8, speedup: 300 });

	expect(figures).toMatchObject({ testedTwice: 0, uncheckedAfterWeek: 0, warnings: [] });
	expect(figures.proofs).toBeGreaterThan(30);
	expect(figures.cardBusy).toBeGreaterThan(0.99);
	expect(figures.coresChecking).toBeLessThan(0.1);
	expect(figures.checksPerProof).toBeLessThan(1.5);
});
