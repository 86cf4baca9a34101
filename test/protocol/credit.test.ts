// Tests which PRIMEs count for the credit, and that peers cannot fill its memory with them.
import { expect, it } from "vitest";
import { BASE_RULES } from "../../src/protocol/base/events.ts";
import { Primes } from "../../src/protocol/base/primes.ts";
import { Credit } from "../../src/protocol/credit.ts";
import { Keys } from "../../src/protocol/keys.ts";
import type { SignedPrimeMessage } from "../../src/protocol/messages/kinds.ts";
import { NO_WORK, ScriptedNode } from "../search/core/scripted-node.ts";

function create() {
	const keys = new Keys({ key: null, advertise: null } as never, {} as never, () => {});
	return { keys, credit: new Credit(new Primes({ id: 1 }, BASE_RULES), keys, undefined) };
}

function signed(data: number, id: number): SignedPrimeMessage {
	const envelope = { msg_id: data, msg_forwarder: id, msg_originator: id, ttl: 0 };
	return { msg_type: "PRIME", ...envelope, data, msg_originator_key: `key ${id}`, msg_originator_sig: "valid" };
}

it("keeps each key's highest PRIME as a candidate", () => {
	const { credit } = create();
	for (const message of [signed(17, 1), signed(13, 1), signed(13, 2), signed(7, 3)]) credit.remember(message, 13);
	expect([7, 13, 17].map((exponent) => credit.signedPrimesFor(exponent))).toEqual([
		[],
		[signed(13, 2)],
		[signed(17, 1)],
	]);
});

it("remembers at most 1,024 candidates and signatures", () => {
	const { keys, credit } = create();
	for (let id = 0; id <= 1_024; id++) credit.remember(signed(13, id), 13);
	const signatures = [0, 1].map((id) => "msg_originator_sig" in keys.withoutDoubtfulSignature(signed(13, id)));
	expect(credit.signedPrimesFor(13)).toHaveLength(1_024);
	expect(signatures).toEqual([false, true]);
});

it.for([
	["a peer's placeholder names no finder", 0, undefined],
	["an announcement whose msg_id happens to be its exponent does", 2, { id: 77, key: null }],
] as const)("%s", ([, ttl, finder]) => {
	const node = new ScriptedNode({ ...NO_WORK, workers: 0, secondsPerTest: 100 });
	node.connect().send("PRIME", 9_689, { msg_id: 9_689, msg_originator: 77, ttl });

	expect(node.core.status().largest).toEqual({ exponent: 9_689, finder: 77 });
	expect(node.core.finderOf({ exponent: 9_689, testers: [] })).toEqual(finder);
});
