// Detects the encoding of a text file, and decodes it.

/**
 * Detects a text's encoding from its first two bytes. Returns UTF-16 if they are its byte-order mark, or if exactly one
 * of them is zero, as in an ASCII character in UTF-16. Otherwise returns UTF-8.
 */
export function encodingOf([first = 1, second = 1]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
	if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
	return (first === 0xff && second === 0xfe) || (first !== 0 && second === 0) ? "utf-16le" : "utf-8";
}

/**
 * Decodes a source file as editors save it: in UTF-8 or UTF-16, with or without a byte-order mark, or else in
 * Windows-1252. All line ends become "\n".
 */
export function decodeSource(bytes: Uint8Array): string {
	let text: string;
	try {
		text = new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
	} catch {
		text = new TextDecoder("windows-1252").decode(bytes);
	}
	return text.replaceAll(/\r\n?/g, "\n");
}
