// Detects the Unicode encoding of a text file from its first two bytes.

/**
 * Returns UTF-16 if the bytes are its byte-order mark, or if exactly one of them is zero, as in an
 * ASCII character in UTF-16. Otherwise returns UTF-8.
 */
export function encodingOf([first = 1, second = 1]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
	if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
	return (first === 0xff && second === 0xfe) || (first !== 0 && second === 0) ? "utf-16le" : "utf-8";
}
