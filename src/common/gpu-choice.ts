// Parses the choice of a graphics card, for the option --gpu and for the library.
import { parser } from "./parsers.ts";

/** With a higher number, the user has more likely written an exponent after a bare --gpu. */
const CARD_NUMBER = /^\d{1,2}$/;
/** The domain has four digits in lspci and eight in nvidia-smi, and lspci omits it if it is 0. */
const PCI_ADDRESS = /^(?:(?:0000)?([\da-f]{4}):)?([\da-f]{2}:[\da-f]{2}\.[0-7])$/;

/** Returns true if the program is to choose, a card's number, or its PCI address in the form 0000:01:00.0. */
export const gpuChoice = parser("true | number | string", (given): true | number | string => {
	const text = ["string", "number", "boolean"].includes(typeof given) ? String(given).toLowerCase() : "";
	if (text === "true" || text === "all") return true;
	if (CARD_NUMBER.test(text)) return Number(text);

	const [, domain = "0000", rest] = PCI_ADDRESS.exec(text) ?? [];
	if (rest === undefined) throw new Error("must be all, a card's number from 0, or a PCI address such as 01:00.0");

	return `${domain}:${rest}`;
});
