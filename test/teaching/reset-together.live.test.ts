// The reset that follows each save of the assignment, when a busy machine delays the request to one node.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { resetTogether } from "../../src/teaching/reset-together.ts";
import { test } from "../helpers/test-with-bed.ts";

test("no prime survives if one node is reset later than its peer", async ({ bed, expect }) => {
	const options = ["--stale-after", "600"];
	const late = await bed.node(options);
	const early = await bed.node([...options, "--peers", String(late.port)]);
	const states = () => Promise.all([early.state(), late.state()]);
	await early.logged("link opened");
	(await bed.peer(late, 70_009)).send("PRIME", { ttl: 2, data: 127 });
	await expect.poll(states).toMatchObject([{ biggest_prime: 127 }, { biggest_prime: 127 }]);

	await using slowProxy = createServer(({ url }, response) => {
		void sleep(1_000)
			.then(() => fetch(`${late.url}${url}`, { method: "POST" }))
			.then(() => response.end());
	}).listen(0, "127.0.0.1");
	await once(slowProxy, "listening");
	await resetTogether([early.url, `http://127.0.0.1:${(slowProxy.address() as AddressInfo).port}`]);
	await expect.poll(() => late.peers()).toEqual([early.port]);
	expect(await states()).toMatchObject([{ biggest_prime: 2 }, { biggest_prime: 2 }]);
});
