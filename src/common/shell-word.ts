/** Quotes a word for a command that the user may paste into a POSIX shell or PowerShell, if quoting is needed. */
export function shellWord(word: string): string {
	return /^[\p{L}\p{N}_./:,=@+-]+$/u.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
