// A command succeeds if the reader of its output ends early, as in `gimps-node status | head`.
import { afterAll, expect, test } from "vitest";
import { TestBed } from "./test-bed.ts";

const bed = new TestBed();
afterAll(() => bed.close());

test.for([["--help"], ["completion"], ["status", "--http", "PORT"], ["test", "61", "--json"]])(
	"%s ends quietly when nobody reads any more",
	async (args) => {
		const port = args.includes("PORT") ? new URL((await bed.node()).url).port : "";
		const command = bed.run(
			args.map((arg) => arg.replace("PORT", port)),
			{ env: { GIMPS_NODE_DATA_DIR: bed.folder() } },
		);
		command.child.stdout!.destroy();
		expect(await command.ended).toEqual({ code: 0, signal: null });
		expect(command.stderr).toBe("");
	},
);
