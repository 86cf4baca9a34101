// Finds the graphics card that the user means, and names it in messages. It does not load OpenCL.
import { type Card, type GpuChoice, GpuError, UnreliableError } from "./engine.ts";

type Listed = Omit<Card, "maxExponent">;

export function cardName({ number, name }: Pick<Card, "number" | "name">): string {
	return `card ${number} (${name})`;
}

/** Throws GpuError if there is no such card. */
export function chooseCard<Found extends Listed>(cards: readonly Found[], choice: GpuChoice): Found {
	return matchingCards(cards, choice)[0]!;
}

/**
 * The cards that one value of --gpu stands for in a node. True stands for all discrete cards, or without any, for the
 * integrated ones. Throws GpuError if there is none.
 */
export function matchingCards<Found extends Listed>(cards: readonly Found[], choice: GpuChoice): Found[] {
	const first = cards[0]!;
	const matching = cards.filter((card) =>
		choice === true
			? card.isGpu && card.isIntegrated === first.isIntegrated
			: choice === card.number || choice === exactChoice(card),
	);
	if (matching.length > 0) return matching;

	if (choice === true) {
		const other = `${cardName(first)} runs on the processor, and is used only with --gpu 0`;
		throw new GpuError(`no graphics card was found: ${first.whyNoOthers}; ${other}`);
	}
	const advice = ['"gimps-node bench --gpu list" shows the cards', first.whyNoOthers].filter(Boolean);
	throw new GpuError(`there is no card ${choice}: ${advice.join("; ")}`);
}

/** The choice that opens this very card. Unlike its number, a card's address stays the same if another card vanishes. */
export function exactChoice({ number, pciAddress, part }: Listed): GpuChoice {
	if (pciAddress === undefined) return number;
	return part === 0 ? pciAddress : `${pciAddress}/${part}`;
}

/** What to do about a card that makes errors. */
export function unreliableCard(card: Card): string {
	return `${cardName(card)} does not compute reliably: check its cooling, power and overclocking, or omit --gpu`;
}

/** Names the card in an error that blames the machine's hardware. */
export function blamingCard<Failure extends Error>(error: Failure, card: Card | undefined): Failure | GpuError {
	if (card === undefined || !(error instanceof UnreliableError)) return error;
	return new GpuError(`${error.problem}: this machine's RAM or ${unreliableCard(card)}`);
}
