// A teacher may start more judges at once than there are ports for.
import { readdirSync } from "node:fs";
import { afterEach, expect, test } from "vitest";
import { PORT_RANGE, PORTS_PER_TRIAL } from "../../../src/teaching/judge/trial.ts";
import { preloadArgs } from "../../cli/gimps-node.ts";
import { CLI } from "../../helpers/daemon-process.ts";
import { labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { skipFor } from "../../helpers/skip.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

/** Reserves all ranges of ports, as other judges would. */
const TAKE_PORTS = preloadArgs(`import { createServer } from "node:net";
	for (let port = ${PORT_RANGE.highest - 1}; port > ${PORT_RANGE.lowest}; port -= ${PORTS_PER_TRIAL})
		createServer().listen(port, "127.0.0.1").unref();`);

test("a judge without free ports prints one line", skipFor(labSkipReason()), async ({ onTestFinished }) => {
	const lab = await NetworkLab.open(["teacher"], `${bed.folder()}/hosts`);
	onTestFinished(() => lab.close());

	const env = { TMPDIR: bed.folder() };
	for (const options of [[], ["--network"]]) {
		const judge = bed.run(["judge", ...options, "--", "true", "{port}", "{peers}"], {
			program: [...lab.on("teacher"), process.execPath, ...TAKE_PORTS, CLI],
			env,
		});
		expect((await judge.ended).code, judge.stderr).toBe(1);
		expect(judge.stderr).toMatch(/gimps-node: no \d+ consecutive free ports .*: run fewer judges.*\n$/);
		expect(readdirSync(env.TMPDIR)).toEqual([]);
	}
});
