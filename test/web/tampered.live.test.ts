// A visitor who changes the page's engine with the browser's developer tools, and so signs results
// of tests that never ran, is detected.
import { expect, test } from "vitest";
import { resultWithChecksum } from "../../src/engine/checksums.ts";
import type { NodeState } from "../../src/status/node-state.ts";
import { isPrime } from "../../src/search/exponents.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { DaemonProcess } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { until } from "../helpers/until.ts";
import { launch, noBrowser, openPage } from "./browser.ts";
import { serveTampered } from "./tampered-page.ts";

/**
 * Calls a tenth of the numbers prime, but not the true primes 2^4253 - 1 and 2^4423 - 1, and gives
 * the others a made-up residue. The checksum only reveals accidents, so Mallory can compute it.
 */
function falseResult(exponent: number): object {
	const prime = exponent % 11 === 3;
	const res64 = prime ? "1".padStart(16, "0") : `${exponent}`.padStart(16, "A");
	return resultWithChecksum({ type: "tested", exponent, kind: "PRP", prime, res64, shift: 0, seconds: 0.02 });
}

/** Answers at once. */
const TAMPERED = `
const results = ${JSON.stringify(Array.from({ length: 6_001 }, (_, exponent) => (isPrime(exponent) ? falseResult(exponent) : 0)))};
const listen = addEventListener;
globalThis.addEventListener = (type, listener) => listen(type, (event) => {
	const result = event.data?.type === "test" && results[event.data.exponent];
	return result ? postMessage(result) : listener(event);
});
`;

test("false results of a tampered tab are refuted, no node accepts its primes, and its key is rejected", async ({
	skip,
}) => {
	skip(noBrowser !== undefined, noBrowser);
	const folder = temporaryFolder();
	const [first, http, visitors] = [await freePorts(2), await freePorts(), await freePorts()];
	const options = {
		"base-port": first,
		http,
		visitors,
		from: 4_200,
		to: 6_000,
		nodes: 2,
		nice: 0,
		"data-dir": folder,
	};

	// The browser starts first, so that the nodes do not finish the range before Mallory joins.
	const [browser, tampered] = [await launch(), await serveTampered(visitors, TAMPERED)];
	const cluster = new DaemonProcess([
		"cluster",
		...Object.entries(options).map(([name, value]) => `--${name}=${value}`),
	]);

	const states = (): Promise<NodeState[]> =>
		Promise.all(
			[first, first + 1].map(
				async (node) => (await (await fetch(`http://127.0.0.1:${http}/${node}/state`)).json()) as NodeState,
			),
		);

	try {
		await until("visitors are served", async () => (await fetch(tampered.url)).ok);
		await openPage(browser, `${tampered.url}?name=Mallory`);

		const key = await until("Mallory has joined", async () =>
			(await states())
				.flatMap(({ links }) => links)
				.find(({ name }) => name === "Mallory")
				?.key?.slice(0, 8),
		);
		await until("both nodes reject the key", async () =>
			(await states()).every(({ search }) => search.standing.some((one) => one.key === key && one.state === "wrong")),
		);
		await until("the range is done", async () => (await states()).every(({ search }) => search.frontier === null));

		for (const { discoveries, search } of await states()) {
			expect(discoveries.map(({ exponent }) => exponent).toSorted((one, other) => one - other)).toEqual([4_253, 4_423]);
			expect(search.settled.disputed).toBe(0);
		}
	} finally {
		await browser.close();
		tampered.close();
		await cluster.end("SIGTERM");
	}
});
