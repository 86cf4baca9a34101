// Makes text from users, peers and files safe to print: a terminal would obey its control characters, and formatting
// characters can reverse or hide what follows.

/**
 * Control and formatting characters, except those that spelling needs: the zero-width joiner and non-joiner (Sinhala,
 * Malayalam, Persian, emoji) and the Mongolian vowel separator.
 */
const UNPRINTABLE = /(?!\u200C|\u200D|\u180E)[\p{Cc}\p{Cf}]/gu;

/** Replaces unprintable characters with question marks. */
export function sanitize(text: string): string {
	return text.replaceAll(UNPRINTABLE, "?");
}

/** The start of an input of any length, to quote in a message. */
export function excerpt(text: string, maxLength = 200): string {
	return sanitize(text.length > maxLength ? `${text.slice(0, maxLength).toWellFormed()}...` : text);
}

/** Replaces unprintable characters with spaces, and truncates the name to maxLength code points. */
export function printableName(text: string, maxLength: number): string {
	const printable = text.replaceAll(new RegExp(`(?:${UNPRINTABLE.source})+`, "gu"), " ").trim();
	return /^[\p{Cf}\s]*$/u.test(printable) ? "" : Array.from(printable).slice(0, maxLength).join("");
}
