/** @module-tag quick */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { type Card, type Engine, type GpuChoice, GpuError } from "../../src/engine/engine.ts";
import { BuiltInCard } from "../../src/pipeline/built-in-card.ts";
import { findCards } from "../../src/pipeline/known-cards.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { fakeCard } from "./fake-machine.ts";

const [A, B, C] = [fakeCard(0, { name: "A" }), fakeCard(1, { name: "B" }), fakeCard(2, { name: "C" })];
const INTEGRATED = fakeCard(3, { name: "integrated", isIntegrated: true });

/** Starts with these cards in the machine. A missing card is returned in brackets. */
async function start(dataDir: string, choices: readonly GpuChoice[], present: readonly Card[]): Promise<string[]> {
	const { cards, remember } = await findCards(choices, { dataDir }, async () => {
		if (present.length === 0) throw new GpuError("no driver");
		return present.map((card, number) => ({ ...card, number }));
	});
	remember();
	return cards.map(({ name, absence }) => (absence === undefined ? name : `(${name})`));
}

it.each<[string, GpuChoice[], Card[], Card[], string[]]>([
	["the driver is gone", [true], [A, B], [], ["(A)", "(B)"]],
	["one of two is gone", [true], [A, B], [B], ["(A)", "B"]],
	["the numbers have moved up", [0, 1], [A, B], [B], ["(A)", "B"]],
	["an address is gone", [B.pciAddress!], [A, B], [A], ["(B)"]],
	["only the integrated one is left", [true], [A, INTEGRATED], [INTEGRATED], ["(A)"]],
	["a card was replaced", [true], [A, B], [A, C], ["A", "C"]],
	["a card was added", [true, 0], [A], [A, B], ["A", "B"]],
])("at every restart after %s", async (_, choices, before, after, expected) => {
	const dataDir = temporaryFolder();
	await start(dataDir, choices, before);

	for (let restart = 0; restart < 2; restart++) expect(await start(dataDir, choices, after)).toEqual(expected);
	expect(String(await start(dataDir, choices, before))).not.toContain(after.length > before.length ? "(A)" : "(");
});

it("tells a missing card from the twin that has its number now, and keeps saying how to forget it", async () => {
	const dataDir = temporaryFolder();
	await start(dataDir, [true], [A, { ...B, name: "A" }]);

	const { cards } = await findCards([true], { dataDir }, async () => [{ ...B, name: "A", number: 0 }]);
	const engine = { test: () => Promise.reject(new GpuError("no such card")) } as unknown as Engine;
	const [missing, twin] = cards.map((card) => new BuiltInCard(card, { engine, kernel: () => "" }, () => {}));

	expect([missing!.name, twin!.name]).toEqual([`card 0 (A) at ${A.pciAddress}`, "card 0 (A)"]);
	await expect(missing!.tryOut(620_003)).rejects.toThrow(`delete ${join(dataDir, "cards.json")} and restart`);
	await expect(twin!.tryOut(620_003)).rejects.toThrow(/^no such card$/);
});

it("refuses a choice that has never matched a card", async () => {
	const dataDir = temporaryFolder();
	await expect(start(dataDir, [0], [])).rejects.toThrow("no driver");

	await start(dataDir, [0], [A]);
	await expect(start(dataDir, [0, 1], [A])).rejects.toThrow("there is no card 1");
});

it.each(["", "null", '{"0":[null,{}]}'])("replaces the damaged file %j", async (text) => {
	const dataDir = temporaryFolder();
	writeFileSync(join(dataDir, "cards.json"), text);

	expect(await start(dataDir, [0], [A])).toEqual(["A"]);
	expect(await start(dataDir, [0], [])).toEqual(["(A)"]);
});
