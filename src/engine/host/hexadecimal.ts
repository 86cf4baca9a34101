// Converts between bytes and hexadecimal digits with Node's Buffer, which is ten times as fast as plain JavaScript.
// That matters because the engine's numbers have millions of digits. In browsers, browser/runtime.ts replaces this
// module.

export function toHex(bytes: Uint8Array): string {
	return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
}

/** Writes the bytes that the digits stand for, beginning at index `start`. */
export function writeHex(digits: string, bytes: Uint8Array, start: number): void {
	Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).write(digits, start, "hex");
}
