// Sanitises the names that users choose for themselves or for their nodes.

/** Replaces control characters with spaces, because a terminal that shows the name would obey them, and truncates it to maxLength code points. */
export function printableName(text: string, maxLength: number): string {
	const printable = text.replaceAll(/[\p{Cc}\p{Cf}]+/gu, " ").trim();
	return Array.from(printable).slice(0, maxLength).join("");
}
