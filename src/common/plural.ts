// Writes a count with its noun, as in "1 test" or "2 tests".

export function plural(count: number, noun: string, format: (count: number) => string = String): string {
	return `${format(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** Joins the first `limit` names with commas and counts the rest, as in "M3, M5 and 2 more". */
export function shortList(names: readonly string[], limit: number): string {
	const more = names.length - limit;
	return names.slice(0, limit).join(", ") + (more > 0 ? ` and ${more} more` : "");
}
