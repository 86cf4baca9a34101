import { expect, it, onTestFinished, vi } from "vitest";
import { NodeApi } from "../../src/http/node-api.ts";
import { FakeNode } from "./fake-node.ts";

it("computes a state once for all viewers, sends each change to each, and stops after the last has left", () => {
	vi.useFakeTimers();
	onTestFinished(() => void vi.useRealTimers());
	const node = new FakeNode(5001);
	const api = new NodeApi(node, node);
	const seen: unknown[][] = [[], [], []];
	const leave = seen.map((states) => api.subscribe(({ value }) => states.push((value as { awake: boolean }).awake)));
	const state = vi.spyOn(node, "state");

	leave[0]!();
	node.current = { ...node.current, awake: false };
	vi.advanceTimersByTime(2_000);
	expect(seen).toEqual([[true], [true, false], [true, false]]);
	expect(state).toHaveBeenCalledTimes(2);

	for (const each of leave) each();
	vi.advanceTimersByTime(2_000);
	expect(state).toHaveBeenCalledTimes(2);
});
