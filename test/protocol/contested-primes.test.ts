// Tests how nodes come to agree on the finder of a prime that both sides of a partition have found.
import { expect, it } from "vitest";
import { MINUTE, NO_WORK, type Options, ScriptedNode, SECOND } from "../search/core/scripted-node.ts";
import { ll, type Peer, PRIME_RESIDUE } from "../search/core/scripted-peers.ts";
import sample from "../teaching/judge/solutions/respond.ts";

const [PRIME, LARGER] = [4_253, 9_689];
const findersSentTo = (peer: Peer) =>
	peer.got("PRIME").flatMap(({ data, msg_originator }) => (data === PRIME ? msg_originator : []));

/** A node that has tested a larger prime, or only looked it up, and whose peers have all been greeted. */
function start({ hasTested = false, ...options }: Options & { hasTested?: boolean } = {}) {
	const node = new ScriptedNode({ ...NO_WORK, workers: 0, secondsPerTest: hasTested ? 1 : 100, ...options });
	const [sender, withKey, plain] = [node.partner(), node.partner(), node.connect()];
	withKey.proveKey();
	sender.send("PRIME", LARGER);
	if (hasTested) node.feed({ type: "verdict", exponent: LARGER, verdict: "prime", outcome: null });
	node.pass(3 * SECOND);

	const announce = (id: number) => sender.sendSigned(PRIME, node.author(`finder ${id}`).key, { msg_originator: id });
	const publish = (id: number) => {
		const author = node.author(`finder ${id}`);
		author.publish(ll(PRIME, PRIME_RESIDUE), [PRIME, "C", author.key]);
	};
	return { node, sender, withKey, plain, announce, publish };
}

it.for<[string, Parameters<typeof start>[0]]>([
	["has accepted the prime", {}],
	["has only remembered the claims", { hasTested: true }],
	["runs its user's function", { respond: (state, message) => (message.data === PRIME ? [] : sample(state, message)) }],
])("a node that %s sends the winner's PRIME once, to peers with keys", ([, options]) => {
	const { node, withKey, plain, announce, publish } = start(options);
	for (const step of [announce, publish]) {
		for (const id of [8, 7, 9]) step(id);
	}
	node.pass(15 * SECOND);
	expect([withKey, plain].map(findersSentTo)).toEqual([[7], []]);
});

it("sends nothing until a signed PRIME has arrived", () => {
	const { node, sender, withKey, publish } = start();
	for (const id of [7, 8]) publish(id);
	node.pass(5 * SECOND);
	sender.send("PRIME", PRIME, { msg_originator: 7 });
	node.pass(5 * SECOND);
	expect(findersSentTo(withKey)).toEqual([]);
});

it("an old prime changes its finder only once there is evidence", () => {
	const { node, withKey, announce, publish } = start();
	announce(8);
	node.pass(MINUTE);
	announce(7);
	expect(node.events("finder-settled")).toEqual([]);

	for (const id of [7, 8]) publish(id);
	node.pass(5 * SECOND);
	expect(node.events("finder-settled")).toMatchObject([{ exponent: PRIME, originator: 7 }]);
	expect(findersSentTo(withKey)).toEqual([7]);
});

it("a change of finder does not extend the time in which an old prime can change it without evidence", () => {
	const { node, announce } = start();
	for (const id of [9, 8, 7]) {
		announce(id);
		node.pass(20 * SECOND);
	}
	expect(node.events("finder-settled")).toMatchObject([{ exponent: PRIME, originator: 8 }]);
});

it.for([
	["above its largest prime", 11_213],
	["that it knows to be composite", 4_259],
] as const)("does not spread an unverified claim %s", ([, exponent]) => {
	const { node, sender, withKey } = start({ secondsPerTest: 1 });
	for (const name of ["ann", "bob"]) {
		const author = node.author(name);
		sender.sendSigned(exponent, author.key, { msg_originator: 7 });
		author.publish([exponent, "C", author.key]);
	}
	node.pass(5 * SECOND);
	expect(withKey.got("PRIME").filter(({ data }) => data === exponent)).toEqual([]);
});

it("a held PRIME is not reported as the cause of a credit that the same timer settles", () => {
	const { node, sender, announce, publish } = start();
	announce(8);
	node.pass(MINUTE);
	announce(7);
	sender.send("PRIME", 127, { msg_originator: 9 });

	node.pass(MINUTE);
	for (const id of [7, 8]) publish(id);
	node.connect({ id: 6 }).send("PRIME", 127);
	node.clear();
	node.jump(5 * SECOND);
	expect(node.events("finder-settled")).toMatchObject([{ exponent: PRIME, originator: 7 }]);

	const report = node.of("message-received").find(({ message }) => message.data === 127);
	expect(report.decisions).toEqual([{ decision: "smaller", exponent: 127 }]);
});
