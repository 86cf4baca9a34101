// Finds the cards that the values of --gpu stand for. The data folder remembers them in cards.json, so that a card
// that is missing at a later start becomes a failing device, and does not stop the other work.
import { resolve } from "node:path";
import { attempt } from "../common/attempt.ts";
import { fieldsOf, listOf } from "../common/loose-json.ts";
import { exactChoice, matchingCards } from "../engine/card-choice.ts";
import { type Card, type EngineOptions, type GpuChoice, GpuError } from "../engine/engine.ts";
import { listCards } from "../engine/measure.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { slurmJob } from "../platform/slurm.ts";

export interface ChosenCard extends Card {
	/** Why the card is missing, if it is, and how to forget it. */
	readonly absence?: { readonly cause: string; readonly remedy: string };
}

export interface FoundCards {
	readonly cards: readonly ChosenCard[];
	/** Stores the cards for the next start. Call it once the data folder is locked. */
	readonly remember: () => void;
}

/** Rejects with GpuError for a choice that has never matched a card in this folder. */
export async function findCards(
	choices: readonly GpuChoice[],
	options: Pick<EngineOptions, "kernel"> & { readonly dataDir: string },
	list = listCards,
): Promise<FoundCards> {
	if (choices.length === 0) return { cards: [], remember: () => {} };

	const file = resolve(options.dataDir, "cards.json");
	const known = { ...attempt(() => fieldsOf(JSON.parse(readTextSync(file))), {}) };
	const listing = list(options);
	const [earlier, found]: [Card[], Card[]] = [[], []];
	let cause = "its driver does not list it";

	for (const choice of choices) {
		const stored = listOf(known[String(choice)]).filter(isCard);
		const matching = await listing
			.then((all) => matchingCards(all, choice))
			.catch((error: unknown): Card[] => {
				if (!(error instanceof GpuError) || stored.length === 0) throw error;
				cause = error.message;
				return [];
			});
		earlier.push(...(stored.length > 0 ? stored : matching));
		found.push(...matching);
		known[String(choice)] = matching;
	}

	const [before, now] = [distinct(earlier), distinct(found)];
	if (before.every((card) => isPresentOrReplaced(card, before, now))) {
		// Write errors are ignored, because the work also runs on a full disk.
		const remember = (): void => attempt(() => writeAtomicallySync(file, `${JSON.stringify(known)}\n`), undefined);
		return { cards: now, remember };
	}

	const absence = { cause, remedy: `if the card is gone for good, delete ${file} and restart without it` };
	const cards = before.map((card) => now.find((other) => isSameCard(card, other)) ?? { ...card, absence });
	return { cards, remember: () => {} };
}

/** Another card of its kind replaces a card, but an integrated one does not. Each Slurm job gets its own cards. */
function isPresentOrReplaced(card: Card, before: readonly Card[], now: readonly Card[]): boolean {
	const countIn = (cards: readonly Card[]): number => cards.filter((other) => isSameKind(card, other)).length;
	return countIn(now) >= (slurmJob() === undefined ? countIn(before) : 1);
}

function distinct(cards: readonly Card[]): Card[] {
	return cards.filter((card, index) => cards.findIndex((other) => isSameCard(card, other)) === index);
}

function isSameKind(a: Card, b: Card): boolean {
	return a.isGpu === b.isGpu && a.isIntegrated === b.isIntegrated;
}

function isSameCard(a: Card, b: Card): boolean {
	return isSameKind(a, b) && exactChoice(a) === exactChoice(b);
}

function isCard(value: unknown): value is Card {
	const { number, name, maxExponent } = fieldsOf(value);
	return typeof number === "number" && typeof name === "string" && typeof maxExponent === "number";
}
