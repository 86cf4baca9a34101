// The live view of a cluster, from the events of its nodes to what the terminal shows.
import { stripVTControlCharacters } from "node:util";
import { afterEach, expect, it, vi } from "vitest";
import { type LiveViewOptions, openLiveView } from "../../../src/cli/terminal/live-view.ts";
import { createPaint } from "../../../src/cli/terminal/style.ts";

afterEach(() => {
	vi.restoreAllMocks();
});

it("shows a node that was started again as starting, and one that hangs as not answering", () => {
	let shown = "";
	vi.spyOn(process.stdout, "write").mockImplementation((text) => {
		shown += stripVTControlCharacters(String(text));
		return true;
	});

	const node = { id: 5001, pid: 100, starts_at: null, ended_at: null };
	const latest = {
		reach: { reachable: true },
		state: { state: { awake: true, peers: {}, search: { tests_per_second: 0, testing: [] } } },
	};
	const onChange = () => () => {};
	const view = openLiveView({
		dashboardUrl: "http://localhost:8080",
		cluster: { state: () => ({ nodes: [node] }), onChange },
		dashboard: {
			history: { all: { finds: [] }, onChange },
			nodes: { list: [{ id: 5001, name: "Cole", latest }], subscribe: onChange },
		},
		staleAfterSeconds: 10,
		paint: createPaint(false),
		onQuit: () => {},
	} as unknown as LiveViewOptions);
	try {
		latest.reach.reachable = false;
		view.onStopping();
		expect(shown).toMatch(/Cole +not responding/);

		node.pid = 101;
		view.onStopping();
		expect(shown).toMatch(/Cole +starting/);
	} finally {
		view.close();
	}
});
