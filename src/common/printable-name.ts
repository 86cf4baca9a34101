// Sanitises the names that users choose for themselves or for their nodes.

/** Replaces control and formatting characters with spaces, because a terminal would obey them, and truncates the name to maxLength code points. */
export function printableName(text: string, maxLength: number): string {
	const printable = text.replaceAll(/[\p{Cc}\p{Cf}]+/gu, " ").trim();
	return Array.from(printable).slice(0, maxLength).join("");
}
