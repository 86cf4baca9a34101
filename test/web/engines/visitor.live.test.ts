// The main path of a visitor in each browser engine, from another address and over plain HTTP.
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { NodeState } from "../../../src/status/node-state.ts";
import { until } from "../../helpers/until.ts";
import { importScript, VISITOR_ID } from "../../old-data/browser-profile.ts";
import { engineSkipReason, enginesOf, LAPTOP, Room } from "./room.ts";
import { skipFor } from "../../helpers/skip.ts";

let room: Room;
let [visitors, http, folder] = [0, 0, ""];
beforeEach(async () => {
	room = await Room.open();
	[visitors, http, folder] = [await room.port(), await room.port(), room.folder()];
});
afterEach(() => room.close());

/** The node runs no tests, so all results are the visitor's. */
async function startNode(from: number, to: number) {
	const node = room.run([
		"--visitors",
		visitors,
		"--http",
		http,
		"--workers",
		0,
		"--from",
		from,
		"--to",
		to,
		"--data-dir",
		folder,
	]);
	await until("visitors are served", async () => (await fetch(`http://127.0.0.1:${visitors}/`)).ok);
	return node;
}
const state = async (): Promise<NodeState> =>
	(await (await fetch(`http://127.0.0.1:${http}/state`)).json()) as NodeState;
const visitorsLink = () =>
	until("the visitor is connected", async () => (await state()).links.find(({ name }) => name === "Ada"));

// In Firefox, a worker that starts another worker can hang.
for (const engine of enginesOf("firefox")) {
	describe(engine, skipFor(engineSkipReason(engine)), () => {
		test("a visitor joins, finds a prime, starts a rumour, outlasts the server, and comes back as the same node", async () => {
			const [node, tab] = await Promise.all([startNode(4_100, 4_300), room.browser(engine)]);
			await tab.resize(390, 664);
			await tab.goto(`http://${LAPTOP}:${visitors}/`);
			expect(await tab.evaluate("isSecureContext")).toBe(false);
			await tab.fill("input[name=name]", "Ada");
			await tab.click("button", "Join");
			const { peer: id, address } = await visitorsLink();
			expect(address).toContain("10.77.0.2");
			await until("she is credited with 2^4253 - 1", async () => {
				const { biggest_prime: prime, biggest_prime_sender: finder } = await state();
				return prime === 4_253 && finder === id;
			});
			await tab.waitFor("main", "Your device:");
			expect(await tab.waitFor("main", "Keep the screen on")).not.toContain("battery");
			for (const button of ["Start a rumour", "Invite others"]) {
				expect(await tab.isOnFirstScreen("button", button)).toBe(true);
			}
			await tab.click("button", "Start a rumour");
			await tab.waitFor("h1", "You started a rumour");

			await node.end("SIGTERM");
			await tab.waitFor("h1", "The server is unreachable");
			await startNode(4_100, 4_300);
			await tab.waitFor(".caption", "Its neighbours");

			await tab.goto(`http://${LAPTOP}:${visitors}/?name=Ada`);
			await tab.waitFor(".caption", "Its neighbours");
			expect((await visitorsLink()).peer).toBe(id);
			expect(await tab.errors()).toEqual([]);
		});
	});
}

// WebKit freezes the workers of a page that it keeps for the Back button.
for (const engine of enginesOf("webkit")) {
	describe(engine, skipFor(engineSkipReason(engine)), () => {
		test("a page that is left does not keep the next one from starting, and works again after Back", async () => {
			const [, tab] = await Promise.all([startNode(4_100, 100_000), room.browser(engine)]);
			for (const name of ["Ada", "Sofia", "Sophie"]) {
				await tab.goto(`http://${LAPTOP}:${visitors}/?name=${name}`);
				await until(`${name} is connected`, async () => (await state()).links.some((link) => link.name === name));
			}
			// goto() puts a blank page between the two.
			await tab.evaluate("void setTimeout(() => history.go(-2), 100)");
			await until("Sofia is back", async () => (await state()).links.some((link) => link.name === "Sofia"));
		});
	});
}

for (const engine of enginesOf("chromium")) {
	describe(engine, skipFor(engineSkipReason(engine)), () => {
		test("a visitor of release 0.1.0 keeps the key, delivers the old results, and resumes the saved test", async () => {
			const [, tab] = await Promise.all([startNode(216_103, 216_103), room.browser(engine)]);
			await tab.goto(`http://${LAPTOP}:${visitors}/`);
			await tab.evaluate(importScript("0.1.0"));
			await tab.goto(`http://${LAPTOP}:${visitors}/?name=Ada`);
			expect((await visitorsLink()).peer).toBe(VISITOR_ID);

			const firstProgress = await until(
				"the test runs",
				async () => (await tab.evaluate<number | null>(`document.querySelector("progress")?.value`)) || undefined,
			);
			expect(firstProgress).toBeGreaterThan(94_266 / 216_103);
			await until("the old results have arrived", async () => ((await state()).search?.records ?? 0) >= 133);

			// The rest of the test takes long, so one engine suffices.
			if (engine !== "chromium") return;

			await until("its result has arrived", async () => ((await state()).search?.records ?? 0) >= 134, 200_000);
			const results = room.run(["results", "--all", "--data-dir", folder]);
			await results.ended;
			const lines = results.stdout.trim().split("\n");
			expect(lines.map((line) => JSON.parse(line)).find(({ exponent }) => exponent === 216_103)).toMatchObject({
				res64: "D27223D7DBF3FEBF",
				"shift-count": 158_490,
			});
		});
	});
}
