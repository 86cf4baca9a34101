// The judge's test scenarios for levels 1 and 2: a user's node must answer PINGs, split the byte stream into messages,
// and survive invalid input. Each exported function is one scenario (a "trial", ../trial.ts): it starts a copy of the
// node, connects fake peers to it, and runs checks, whose rules are in ../checks.ts.
// assert(condition, reason, ...evidence) fails a check; the evidence is the entries of the transcript that the user is
// then shown.
import type { CheckId } from "../checks.ts";
import { type Entry, explainInvalid, messageOf } from "../conversation.ts";
import type { FakeLink, Fields } from "../fake-peer.ts";
import { assert, NotReached, QUIET_MS, RESPONSE_MS, type Trial } from "../trial.ts";

export async function answering(trial: Trial): Promise<void> {
	await trial.start();
	const peer = trial.createPeer();
	const link = await peer.dial(trial.id);
	await trial.check("pong", async () => {
		const ping = link.send("PING");
		const pong = await trial.poll(() => link.messages("PONG")[0], RESPONSE_MS);
		assert(pong !== undefined, `no PONG within ${RESPONSE_MS / 1_000} s`, ping, ...link.received);
	});
	await trial.check("pong-fields", () => {
		const answer = link.received.find(({ text }) => text.includes("PONG"));
		if (answer === undefined) throw new NotReached("there is no PONG to check");

		const message = messageOf(answer);
		assert(message !== null, `it is not a valid PONG: ${explainInvalid(answer)}`, answer);
		assert(message.msg_forwarder === trial.id, `msg_forwarder is ${message.msg_forwarder}, not ${trial.id}`, answer);
		assert(message.ttl === 0, `ttl is ${message.ttl}`, answer);
	});
	await trial.check("pong-each", () => assertAnswersEachPing(trial));
	await trial.check("closed-link", async () => {
		(await peer.dial(trial.id)).close();
		await assertAnswersEachPing(trial);
	});
}

async function assertAnswersEachPing(trial: Trial): Promise<void> {
	const link = await trial.connect();
	const pings = [link.send("PING"), link.send("PING"), link.send("PING")];
	await trial.poll(() => link.messages("PONG").length >= pings.length, RESPONSE_MS);
	const pongs = link.messages("PONG");
	assert(pongs.length === pings.length, `${pings.length} PINGs, ${pongs.length} PONGs`, ...pings, ...pongs);
}

/**
 * The protocol's limits for the nesting of JSON, and for the length of a line before and after the sender's first valid
 * message.
 */
const MAX_DEPTH = 16;
const MAX_FIRST_LINE_BYTES = 4_096;
const MAX_LINE_BYTES = 65_536;

type PingWriter = (link: FakeLink, trial: Trial) => Promise<void> | void;
/** Raw input for the node, and how the transcript shows it. */
type Input = readonly [bytes: string, label: string];
/** Turns a valid PING into an invalid line. */
type Corruption = (ping: Fields) => string | Buffer;

/** Valid PINGs in unusual forms, which the node must answer. */
const VALID_PINGS: readonly (readonly [CheckId, pingCount: number, PingWriter])[] = [
	["two-in-one", 2, (link) => writeLines(link, `${pingJson(link)}\n${pingJson(link)}\n`, "both in one packet")],
	["half-line", 1, writeInPieces],
	["carriage-return", 1, (link) => writeLines(link, `${pingJson(link)}\r\n`, "ending in \\r\\n")],
	["long-line", 2, writeLongestLines],
	["nesting", 1, (link) => writeLines(link, `${pingJson(link, { deep: nestedArray(MAX_DEPTH - 1) })}\n`)],
	["last-field", 1, (link) => writeLines(link, `${pingJson(link).replace('"PING"', '"PONG","msg_type":"PING"')}\n`)],
	["unknown-fields", 1, (link) => writeLines(link, `${pingJson(link, { colour: "blue", size: [1, { two: 2 }] })}\n`)],
];

/**
 * Values of msg_type that the node must ignore. Some are traps in common languages: the empty string is falsy, and a
 * plain JavaScript object has a "constructor".
 */
const UNKNOWN_TYPES = ["HOLIDAY", "", "ping", "constructor", "__proto__"] as const;

const FIELDS = ["msg_type", "msg_id", "msg_forwarder", "msg_originator", "ttl", "data"] as const;
const INVALID_VALUES: readonly Fields[] = [
	{ msg_type: 7 },
	{ msg_id: "41" },
	{ msg_id: -1 },
	{ msg_id: 1.5 },
	{ msg_forwarder: null },
	{ msg_originator: [] },
	{ ttl: true },
	{ ttl: 65 },
	{ data: 17 },
];

/** Invalid PINGs, which the node must not answer. */
const INVALID_PINGS: readonly (readonly [CheckId, readonly Corruption[]])[] = [
	["missing-field", FIELDS.map((field) => withFields({ [field]: undefined }))],
	["wrong-field", INVALID_VALUES.map(withFields)],
	["invalid-utf8", [(ping) => Buffer.from(`${JSON.stringify({ ...ping, name: "caf\u00ff" })}\n`, "latin1")]],
];

/** Input that is not a message at all, which the node must survive. */
const GARBAGE: readonly (readonly [CheckId, readonly Input[]])[] = [
	["not-json", ["hello", "{", "}{", '{"msg_type":"PING",}', "\u0000"].map(asLine)],
	["not-an-object", ["null", "[]", "17", '"PING"', "true"].map(asLine)],
	["too-deep", [[`${"[".repeat(4_000)}\n`, "[ 4,000 times"]]],
	["endless-line", [["x".repeat(MAX_LINE_BYTES + 4_096), `${MAX_LINE_BYTES + 4_096} bytes without a newline`]]],
];

/**
 * Tests that the node answers valid PINGs no matter how the byte stream is split, and that it ignores invalid lines.
 */
export async function framing(trial: Trial): Promise<void> {
	/** Like trial.check(), but first restarts the node if an earlier check has crashed it. */
	const check = async (id: CheckId, body: () => Promise<void>): Promise<void> => {
		if (trial.process.ending !== null) await trial.start();
		await trial.check(id, body);
	};

	await trial.start();
	const bystander = await trial.connect();
	bystander.send("PING");

	const firstPong = await trial.poll(() => bystander.messages("PONG")[0], RESPONSE_MS);
	if (firstPong === undefined) throw new NotReached("the node does not answer PINGs (level 1)");

	for (const [id, pingCount, write] of VALID_PINGS) await check(id, () => assertAnswers(trial, pingCount, write));
	await check("unknown-type", async () => {
		for (const type of UNKNOWN_TYPES) await assertAnswers(trial, 1, (link) => writeUnknownTypeThenPing(link, type));
		await assertSurvives(trial, [asLine('{"msg_type":"","msg_forwarder":5}')]);
	});
	for (const [id, corruptions] of INVALID_PINGS) await check(id, () => assertIgnores(trial, corruptions));
	for (const [id, inputs] of GARBAGE) await check(id, () => assertSurvives(trial, inputs));
	await check("others-unharmed", async () => {
		if (trial.processes.length > 1) throw new NotReached("the node had to be restarted");
		assert(
			bystander.isOpen,
			"the link of a peer that did nothing wrong was closed",
			...trial.conversation.entries.slice(-8),
		);
		await trial.assertAnswered(bystander, "the node stopped answering a well-behaved peer");
	});
}

async function assertAnswers(trial: Trial, pingCount: number, write: PingWriter): Promise<void> {
	const link = await trial.connect();
	await write(link, trial);
	await trial.poll(() => link.messages("PONG").length >= pingCount, RESPONSE_MS);
	const pongCount = link.messages("PONG").length;
	assert(
		pongCount >= pingCount,
		`${pingCount} PING${pingCount > 1 ? "s" : ""}, ${pongCount} PONGs`,
		...transcriptOf(link, trial),
	);
}

async function assertIgnores(trial: Trial, corruptions: readonly Corruption[]): Promise<void> {
	for (const corrupt of corruptions) {
		const link = await trial.connect();
		const bytes = corrupt(link.createMessage("PING"));
		link.write(bytes, Buffer.from(bytes).toString("latin1").trimEnd());
		await trial.wait(QUIET_MS);
		await assertStillAnswers(trial, link);
		assert(link.messages("PONG").length === 0, "the node answered it", ...transcriptOf(link, trial));
	}
}

async function assertSurvives(trial: Trial, inputs: readonly Input[]): Promise<void> {
	for (const [bytes, label] of inputs) {
		const link = await trial.connect();
		link.write(bytes, label);
		await trial.wait(QUIET_MS / 3);
		await assertStillAnswers(trial, link);
		link.close();
	}
}

/** Fails unless the node answers a new peer after the bad input that it received on `badLink`. */
async function assertStillAnswers(trial: Trial, badLink: FakeLink): Promise<void> {
	const link = await trial.connect().catch(() => undefined);
	link?.send("PING");
	const pong = await trial.poll(() => link?.messages("PONG")[0], RESPONSE_MS);
	assert(pong !== undefined, "after this the node no longer answers any peer", ...transcriptOf(badLink, trial));
	link?.close();
}

function transcriptOf({ number }: FakeLink, { conversation }: Trial): Entry[] {
	return conversation.entries.filter(({ link, what }) => link === number && what !== "dials");
}

function pingJson(link: FakeLink, fields?: Fields): string {
	return JSON.stringify(link.createMessage("PING", fields));
}

function writeLines(link: FakeLink, bytes: string, remark = ""): void {
	link.write(bytes, bytes.trimEnd().split(/\r?\n/).join(" \\n ") + (remark === "" ? "" : `   (${remark})`));
}

/** Sends a message of an unknown type, with only the two fields that it needs, followed by a PING. */
function writeUnknownTypeThenPing(link: FakeLink, msg_type: string): void {
	const { msg_forwarder } = link.createMessage("PING");
	writeLines(link, `${JSON.stringify({ msg_type, msg_forwarder })}\n${pingJson(link)}\n`);
}

/** Cuts a PING inside a field name, between the two bytes of a UTF-8 character, and before the newline. */
async function writeInPieces(link: FakeLink, trial: Trial): Promise<void> {
	const line = Buffer.from(`${pingJson(link, { name: "caf\u00e9" })}\n`);
	const cuts = [0, 9, line.indexOf(0xc3) + 1, line.length - 1, line.length];
	for (let index = 1; index < cuts.length; index++) {
		const piece = line.subarray(cuts[index - 1], cuts[index]);
		link.write(piece, `${piece.toString("latin1").trimEnd()}   (piece ${index} of ${cuts.length - 1})`);
		await trial.wait(QUIET_MS / 3);
	}
}

async function writeLongestLines(link: FakeLink, trial: Trial): Promise<void> {
	for (const length of [MAX_FIRST_LINE_BYTES, MAX_LINE_BYTES]) {
		const short = pingJson(link, { padding: "" });
		link.write(
			`${short.replace('""', `"${"x".repeat(length - short.length)}"`)}\n`,
			`${short}   (padded to ${length} bytes)`,
		);
		await trial.wait(QUIET_MS);
	}
}

function nestedArray(depth: number): unknown {
	return depth === 0 ? 1 : [nestedArray(depth - 1)];
}

function asLine(text: string): Input {
	return [`${text}\n`, text.replace("\u0000", "a zero byte")];
}

function withFields(fields: Fields): Corruption {
	return (ping) => `${JSON.stringify({ ...ping, ...fields })}\n`;
}
