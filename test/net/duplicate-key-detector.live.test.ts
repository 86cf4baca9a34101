// The search for another running node with the same key, in a DHT on this machine.
import { expect, onTestFinished, test } from "vitest";
import { loadDht, openDht } from "../../src/net/swarm/dht.ts";
import { DuplicateKeyDetector } from "../../src/net/swarm/duplicate-key-detector.ts";
import { freePorts } from "../helpers/ports.ts";

test("detects a duplicate key, but not a restart", async ({ skip }) => {
	const Dht = await loadDht().catch((error: Error) => skip(error.message));
	const address = { host: "127.0.0.1", port: await freePorts(4) };
	onTestFinished(await openDht({ package: Dht, ...address }));

	const dht = new Dht({ host: address.host, bootstrap: [address], ephemeral: true });
	onTestFinished(() => dht.destroy({ force: true }));

	const checks = [new DuplicateKeyDetector(), new DuplicateKeyDetector(), new DuplicateKeyDetector()];
	for (const check of checks) {
		expect(await check.hasDuplicateKey(dht)).toBe(false);
		expect(await check.hasDuplicateKey(dht)).toBe(false);
	}
	expect(await Promise.all(checks.map((check) => check.hasDuplicateKey(dht)))).toEqual([true, true, false]);

	await dht.destroy({ force: true });
	expect(await checks[0]!.hasDuplicateKey(dht)).toBe(false);
});
