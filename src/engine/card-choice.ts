// Finds the graphics card that the user means, and names it in messages. It does not load OpenCL.
import { type Card, type GpuChoice, GpuError, UNRELIABLE } from "./engine.ts";

export function cardName({ number, name }: Pick<Card, "number" | "name">): string {
	return `card ${number} (${name})`;
}

/** Throws GpuError if there is no such card, or if it is unusable. */
export function chooseCard<Found extends Card>(cards: readonly Found[], choice: GpuChoice): Found {
	const card =
		choice === true ? firstCard(cards) : cards.find((each) => [each.number, each.pciAddress].includes(choice));
	if (card === undefined) {
		throw new GpuError(`there is no card ${choice}: "gimps-node bench --gpu list" shows the cards`);
	}
	if (card.problem !== undefined) throw new GpuError(`${cardName(card)} ${card.problem}`);

	return card;
}

/** If no card is usable, this returns the first, whose problem the user must hear of. */
function firstCard<Found extends Card>(cards: readonly Found[]): Found {
	const real = cards.filter(({ isGpu }) => isGpu);
	const first = real.find(({ problem }) => problem === undefined) ?? real[0];
	if (first !== undefined) return first;

	throw new GpuError(
		`no graphics card was found: install the card's OpenCL driver; ${cardName(cards[0]!)} runs on the processor, and is used only with --gpu 0`,
	);
}

/** What to do about a card that makes errors. */
export function unreliableCard(card: Card): string {
	return `${cardName(card)} does not compute reliably: check its cooling, power and overclocking, or omit --gpu`;
}

/** Names the card in an error that blames the machine's hardware. */
export function blamingCard<Failure extends Error>(error: Failure, card: Card | undefined): Failure | GpuError {
	if (card === undefined || !error.message.endsWith(UNRELIABLE)) return error;
	return new GpuError(`${error.message.slice(0, -UNRELIABLE.length)}this machine's RAM or ${unreliableCard(card)}`);
}
