// Writes a count with its noun, as in "1 test" or "2 tests".

export function plural(count: number, noun: string, format: (count: number) => string = String): string {
	return `${format(count)} ${noun}${count === 1 ? "" : "s"}`;
}
