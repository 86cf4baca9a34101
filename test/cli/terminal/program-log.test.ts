// The log of a gimps-node behind a cluster's relay, as the terminal shows it.
import { expect, it } from "vitest";
import { createLogFormatter } from "../../../src/cli/terminal/log-sentences.ts";
import { withClusterIds } from "../../../src/cli/terminal/program-log.ts";
import { createPaint } from "../../../src/cli/terminal/style.ts";

const IDS = { idOfPort: (port: number) => (port === 5102 ? 5002 : undefined), injectorId: 5100 };
const lineOf = (fields: object): string =>
	JSON.stringify({ level: "info", time: "2026-11-25T12:00:00.000Z", node: 5102, ...fields });

it("names the node by its id in the cluster", () => {
	const format = createLogFormatter(createPaint(false));
	const lines = [
		lineOf({ msg: "started", name: "Tuckerman" }),
		lineOf({ msg: "peer evicted", peer: 5003, peer_label: "5003 Riesel", silent_seconds: 10 }),
	];
	const shown = lines.map((line) => format(withClusterIds(line, IDS)!));
	expect(shown[1]).toMatch(/ 5002 evicted 5003: /);
});

it("hides what concerns the relay, and leaves a program's own output alone", () => {
	expect(withClusterIds(lineOf({ msg: "link opened", peer: 5100 }), IDS)).toBeNull();
	expect(withClusterIds("listening on 5102", IDS)).toBe("listening on 5102");
});
