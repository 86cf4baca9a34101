// A student's node: a complete node of this program that answers by the student's function. It runs in a worker, which the page can end if the function
// never returns. Its links lead through the page to the class's network.
import type { FromEngine } from "../../engine/browser-messages.ts";
import type { LinkEvent } from "../../lab/programs/messages.ts";
import { startNode } from "../../node/create-core.ts";
import type { Input, Output } from "../../node/events.ts";
import type { Respond } from "../../protocol/respond.ts";
import { PRIME_TTL } from "../../protocol/base/limits.ts";
import { TIMING } from "../../protocol/base/routines.ts";
import { wireForm } from "../../protocol/messages/kinds.ts";
import { parseMessage } from "../../protocol/messages/parse.ts";
import { actionsOf } from "../../protocol/valid-actions.ts";
import { isKnown, refutes } from "../../search/exponents.ts";
import { loadFunction, type Source } from "../exercise/load-function.ts";
import { clock, engine, sendToEngine } from "./runtime.ts";

export type ToStudentNode =
	/** caller: represents the users of the class's page, who start test broadcasts from this node. */
	| {
			readonly type: "start";
			readonly id: number;
			readonly caller: number;
			readonly peers: readonly number[];
			readonly kernel: ArrayBuffer;
	  }
	/** From now on the node answers by this function. */
	| ({ readonly type: "function" } & Source)
	| LinkEvent;

export type FromStudentNode =
	| LinkEvent
	/** Sent every second. Silence means that the function does not return. */
	| { readonly type: "alive" };

const HOST = "127.0.0.1";
const ALIVE_EVERY_MS = 1_000;
/** How many link numbers one node can use. Those of the next node begin above them. */
const LINKS_EACH = 2 ** 32;

const send = (message: FromStudentNode): void => postMessage(message);
let feed: (input: Input) => void = () => {};
let handleEvent: (event: LinkEvent) => void = () => {};
let current: Respond = () => [];

/** Inputs come one after another, never from within another one. */
const later = (input: Input): void => void setTimeout(() => feed(input));

/** The exercise shows the student what the function threw. Here the message stays unanswered. */
const respond: Respond = (state, message) => {
	try {
		return actionsOf(current, state, message);
	} catch {
		return [];
	}
};

function start({ id, caller, peers, kernel }: Extract<ToStudentNode, { readonly type: "start" }>): void {
	sendToEngine({ type: "kernel", bytes: kernel });
	const { driver } = startNode(
		{
			id,
			peers: peers.map((peer) => `${HOST}:${peer}`),
			advertise: null,
			timing: TIMING,
			primeTtl: PRIME_TTL,
			firstMessageId: Date.now(),
			searches: true,
			search: "alone",
			searchOptions: { key: "", from: 2, to: null, workers: 1, testsAtOnce: 1, doubleCheck: 0 },
		},
		{
			respond,
			random: Math.random,
			refutes,
			// 0: claims are not tested, but looked up in the list of known primes.
			secondsPerCheck: () => 0,
			// Only nodes with a key, and the shared search, use the next six.
			challenge: () => "",
			sign: () => "",
			hash: () => "",
			secondsPerTest: () => 0,
			shareDone: () => 0,
			isFactor: () => false,
			clock,
			connections: createLinks(id, caller),
			engine: {
				test: ({ exponent }) => sendToEngine({ type: "test", exponent, resume: null }),
				cancel: ({ exponent }) => sendToEngine({ type: "cancel", exponent }),
				check: ({ exponent }) => later({ type: "verdict", exponent, verdict: isKnown(exponent) ? "known" : "composite", outcome: null }),
			},
			observer: { performed: () => {}, write: () => {} },
		},
	);
	feed = (input) => driver.feed(input);
	engine.addEventListener("message", ({ data }: MessageEvent<FromEngine>) => {
		if (data.type === "tested")
			feed({ type: "tested", exponent: data.exponent, outcome: { kind: "LL", res64: data.res64, shift: data.shift } });
		else if (data.type === "failed") feed({ type: "test-failed", exponent: data.exponent });
	});
	setInterval(() => send({ type: "alive" }), ALIVE_EVERY_MS);
}

/** Links as events of the class's relay (src/lab/programs/relay.ts). */
function createLinks(id: number, caller: number) {
	/** For each open link the node at its other end. */
	const open = new Map<number, number>();
	// A worker that starts again must not use the numbers of its earlier links.
	let last = id * LINKS_EACH + Math.floor(Math.random() * (LINKS_EACH / 2));
	const ignore = (): void => {};
	const opened = (link: number, peer: number, direction: "dialled" | "accepted"): void => {
		open.set(link, peer);
		later({ type: "opened", opened: { link, direction, address: `${HOST}:${peer}`, host: HOST, loopback: true } });
	};
	handleEvent = (event) => {
		const { link, from } = event;
		if (event.type === "dials") opened(link, from, "accepted");
		else if (!open.has(link)) return;
		else if (event.type === "says") later({ type: "received", link, received: parseMessage(event.text) });
		else {
			open.delete(link);
			later({ type: "closed", link, reason: "closed" });
		}
	};
	return {
		send: ({ to, message }: Extract<Output, { readonly type: "send" }>) => {
			// Test broadcasts that users of the class's page started are sent in this node's own name.
			const isFromPage = message.msg_originator === caller;
			const text = JSON.stringify(wireForm(isFromPage ? { ...message, msg_originator: id } : message));
			for (const { link } of to) if (open.has(link)) send({ type: "says", link, from: id, to: open.get(link)!, text });
		},
		"close-link": ({ link }: Extract<Output, { readonly type: "close-link" }>) => {
			if (!open.has(link)) return;
			send({ type: "hangs up", link, from: id, to: open.get(link)! });
			open.delete(link);
			later({ type: "closed", link, reason: "closed" });
		},
		dial: ({ address }: Extract<Output, { readonly type: "dial" }>) => {
			const peer = Number(address.split(":").at(-1));
			if (peer === caller || peer === id) return later({ type: "dial-failed", address, reason: "refused" });
			const link = ++last;
			send({ type: "dials", link, from: id, to: peer });
			opened(link, peer, "dialled");
		},
		"await-drain": ({ link }: Extract<Output, { readonly type: "await-drain" }>) => later({ type: "drained", link }),
		trust: ignore,
		credit: ignore,
		ban: ignore,
	};
}

addEventListener("message", ({ data }: MessageEvent<ToStudentNode>) => {
	if (data.type === "start") start(data);
	else if (data.type === "function") void loadFunction(data).then((loaded) => (current = loaded.respond));
	else handleEvent(data);
});
