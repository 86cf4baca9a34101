// A student's node in a class runs a whole node.py, in each browser engine.
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { ClusterState } from "../../../src/http/contract.ts";
import type { Message } from "../../../src/protocol/respond.ts";
import { until } from "../../helpers/until.ts";
import { SERVER, solution } from "../../respond/python/styles.ts";
import { engineSkipReason, enginesOf, LAPTOP, Room } from "./room.ts";
import { skipFor } from "../../helpers/skip.ts";

/** The node's own routines never send a PONG with ttl 3, so such a message comes from this one. */
const ROUTINE = `def send_pings_to_everyone():
    for peer in STATE["peers"]:
        send_message_to(peer, {"msg_type": PING, "ttl": 0, "data": None}, False)
        send_message_to(peer, {"msg_type": PONG, "ttl": 3, "data": None}, False)
`;

for (const engine of enginesOf("chromium")) {
	describe(engine, skipFor(engineSkipReason(engine)), () => {
		let room: Room;
		beforeEach(async () => {
			room = await Room.open();
		});
		afterEach(() => room.close());

		test("a student's node answers and pings with functions in Python", async () => {
			const http = await room.port();
			const teacher = room.run(["class", "--http", http, "--port", await room.port(), "--data-dir", room.folder()]);
			const get = async <T>(path: string): Promise<T> =>
				(await (await fetch(`http://127.0.0.1:${http}/${path}`)).json()) as T;
			const tab = await room.browser(engine);
			await until("the class is open", () => teacher.stderr.includes("students join"));
			await tab.goto(`http://${LAPTOP}:8090/?name=Ada`);
			await tab.click("button", "Python");
			await tab.fill("textarea", solution({ top: SERVER, bottom: ROUTINE }));

			const ttlsOfPongs = new Set<number>();
			const hasSentBoth = async (): Promise<boolean> => {
				const { id } = (await get<ClusterState>("cluster")).lesson!.students[0]!;
				for (const { msg_type, msg_originator, ttl } of await get<Message[]>(`${id}/message_log`)) {
					if (msg_type === "PONG" && msg_originator === id) ttlsOfPongs.add(ttl);
				}
				return ttlsOfPongs.has(0) && ttlsOfPongs.has(3);
			};
			// The exercise and the node each start an interpreter, one after the other.
			await until("her node has sent PONGs from both functions", hasSentBoth, 200_000);
			expect(await tab.errors()).toEqual([]);
		});
	});
}
