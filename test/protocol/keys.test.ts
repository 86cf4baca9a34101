// Tests which signed PRIMEs a node remembers, and that peers cannot fill its memory with them.
import { expect, it } from "vitest";
import { Keys } from "../../src/protocol/keys.ts";
import type { SignedPrimeMessage } from "../../src/protocol/messages/kinds.ts";

const createKeys = (): Keys => new Keys({ key: null, advertise: null } as never, {} as never, () => {});

function signed(data: number, id: number): SignedPrimeMessage {
	const envelope = { msg_id: data, msg_forwarder: id, msg_originator: id, ttl: 0 };
	return { msg_type: "PRIME", ...envelope, data, msg_originator_key: `key ${id}`, msg_originator_sig: "valid" };
}

it("keeps each key's highest PRIME as a candidate", () => {
	const keys = createKeys();
	for (const message of [signed(17, 1), signed(13, 1), signed(13, 2), signed(7, 3)]) keys.rememberSigned(message, 13);
	expect([7, 13, 17].map((exponent) => keys.signedPrimesFor(exponent))).toEqual([[], [signed(13, 2)], [signed(17, 1)]]);
});

it("remembers at most 1,024 candidates and signatures", () => {
	const keys = createKeys();
	for (let id = 0; id <= 1_024; id++) keys.rememberSigned(signed(13, id), 13);
	const signatures = [0, 1].map((id) => "msg_originator_sig" in keys.withoutDoubtfulSignature(signed(13, id)));
	expect(keys.signedPrimesFor(13)).toHaveLength(1_024);
	expect(signatures).toEqual([false, true]);
});
