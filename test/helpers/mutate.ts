// Mutation fuzzing with a fixed seed: changes valid inputs of a parser at random.
import { seeded } from "../engine/reference.ts";
import { SEED } from "./seed.ts";

/** Texts at which parsers tend to stumble. */
const TOKENS = [
	["", " ", "\t", "\n", "\r", "\0", ",", ";", ":", "=", '"', "'", "/", "\\", "[", "]", "{", "}", "(", "%", "-", "."],
	["0", "1", "-1", "0.5", "1e99", "4294967295", "9".repeat(40), "null", "true", "[]", "{}", '""', "\u00ff\u00fe"],
	["\u00ff".repeat(4), "\0".repeat(4), "__proto__", "constructor"],
].flat();

/** Each takes the text, a position in it, and a token. */
const EDITS: readonly ((text: string, at: number, token: string) => string)[] = [
	(text, at, token) => text.slice(0, at) + token + text.slice(at),
	(text, at, token) => text.slice(0, at) + token + text.slice(at + token.length),
	(text, at, token) => text.slice(0, at) + text.slice(at + 1 + token.length),
	(text, at) => text.slice(0, at),
	(text, at, token) => text.slice(0, at) + text.slice(at, at + 1 + token.length).repeat(50) + text.slice(at),
	(text, at, token) =>
		text.slice(0, at) + String.fromCharCode(text.charCodeAt(at) ^ (1 << (token.length % 8))) + text.slice(at + 1),
	// This replaces the next whole number, word, list or object.
	(text, at, token) => text.slice(0, at) + text.slice(at).replace(/(?<=[:=,[])(\[[^[\]]*\]|\{[^{}]*\}|[\w.]+)/, token),
];

/** Variants of the samples with one to three edits. For binary data, each character is a byte. */
export function mutations(samples: readonly string[], count: number): string[] {
	const random = seeded(SEED);
	const pick = <T>(choices: readonly T[]): T => choices[Math.floor(random() * choices.length)]!;
	return Array.from({ length: count }, () => {
		let text = pick(samples);
		for (let edits = pick([1, 1, 2, 3]); edits > 0; edits--) {
			text = pick(EDITS)(text, Math.floor(random() * (text.length + 1)), pick(TOKENS));
		}
		return text;
	});
}

/**
 * Variants with one very long run of a character, at each place where the kind of character changes.
 * A parser whose time grows with the square of the length takes so long that its test times out.
 */
export function* stretched(samples: readonly string[], length = 300_000): Generator<string> {
	for (const sample of samples) {
		for (const { 0: run, index } of sample.matchAll(/\d+|[a-z]+|[^]/gi)) {
			const start = sample.slice(0, index) + run[0]!.repeat(length);
			yield start + sample.slice(index);
			yield `${start}\u00ff`;
		}
	}
}
