// Builds prime.spl, in which Prime95 keeps the messages that it has yet to send.

/** `type` is 105 for a result, and -1 for a message that has been sent. */
export function spoolFile(messages: readonly { type: number; exponent: number; json: string }[]): Buffer {
	const header = Buffer.alloc(16);
	header.writeUInt32LE(0x73d392ac, 0);
	header.writeUInt32LE(1, 4);
	const bodies = messages.map(({ type, exponent, json }) => {
		const message = Buffer.alloc(4 + 2_704);
		message.writeInt16LE(type, 0);
		message.writeInt16LE(2_704, 2);
		message.writeUInt32LE(exponent, 4 + 292);
		message.write(json, 4 + 696);
		return message;
	});
	return Buffer.concat([header, ...bodies]);
}
