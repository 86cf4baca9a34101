// The control messages of a network of users' programs. All traffic between the programs passes through a relay (relay.ts) as LinkEvents. In a class the
// relay runs on the teacher's machine, and each student exchanges these messages with it as newline-delimited JSON.

/** Node `from` opens a link to node `to` ("dials"), sends one line on it ("says"), or closes it ("hangs up"). */
export type LinkEvent = LinkEnds &
	({ readonly type: "dials" } | { readonly type: "hangs up" } | { readonly type: "says"; readonly text: string });

/** `link` is a unique number that the dialling side chooses; `from` and `to` are node ids. */
export type LinkEnds = Readonly<Record<"link" | "from" | "to", number>>;

/** A student's first message. `key` identifies a returning student. `id` is the node id that this program had before it was disconnected. */
export type JoinRequest = { readonly type: "joins"; readonly name: string; readonly key?: string; readonly id?: number };

/** What a student sends to the teacher. */
export type StudentMessage =
	| LinkEvent
	| JoinRequest
	/** The student's node now accepts connections. `isJudged` is true if the judge, the course's conformance test, now starts to test it. */
	| { readonly type: "listens"; readonly isJudged?: boolean }
	/** The judge's result: the highest level that the node passes, and the first rule that it breaks ("" if none). */
	| { readonly type: "passes"; readonly level: number; readonly next?: string }
	/** The program sends too many messages, and is being slowed down. */
	| { readonly type: "floods" }
	/** The program has exited. `words` says how, followed by its last error output. */
	| { readonly type: "ends"; readonly words: string };

/** What the teacher sends to a student. */
export type TeacherMessage =
	| LinkEvent
	| Welcome
	/** Another node has joined, and can now be dialled. */
	| { readonly type: "meet"; readonly id: number }
	| { readonly type: "refused"; readonly reason: string };

/** Accepts a JoinRequest. The student starts the program as node `id` with these initial `peers`. `others` lists all nodes that it can dial. */
export interface Welcome {
	readonly type: "welcome";
	readonly id: number;
	/** The id from which the relay injects test broadcasts. No real node has it. */
	readonly caller: number;
	readonly peers: readonly number[];
	readonly others: readonly number[];
}
