// The base protocol with real processes: four nodes, each with only the address of the one before
// it. test/simulation tests other orders and failures.
import { afterAll, expect, test } from "vitest";
import { TestBed, type RunningNode } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterAll(() => bed.close());

test("nodes in a chain find each other, and agree on the largest prime and its finder", async () => {
	const first = await freePorts(4);
	const ports = [0, 1, 2, 3].map((index) => first + index);
	const nodes: RunningNode[] = [];
	for (const port of [3, 1, 2, 0].map((index) => ports[index]!)) {
		const peers = port === first ? [] : ["--peers", String(port - 1)];
		nodes.push(
			await bed.node(["--port", String(port), ...peers, "--workers", "1", "--generate-every", "1", "--throttle", "25"]),
		);
	}

	// In the base protocol a node becomes known to others than its neighbours only when it finds a
	// prime.
	const [prime, finder] = await until("all agree", async () => {
		const states = await Promise.all(nodes.map((node) => node.state()));
		for (const { id, peers } of states) {
			expect(Object.keys(peers).map(Number)).toEqual(ports.filter((port) => port !== id));
		}
		const [view, ...others] = states.map((state) => [state.biggest_prime, state.biggest_prime_sender] as const);
		expect(others).toEqual([view, view, view]);
		return view;
	});
	expect(prime).toBeGreaterThan(2);
	expect(ports).toContain(finder);
	for (const node of nodes) expect(node.log.filter(({ level }) => level === "warn" || level === "error")).toEqual([]);
});
