// Scripts call `status` often, so it must not load code that it does not need.
import { afterEach, expect, test } from "vitest";
import { CLI } from "../helpers/daemon-process.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { preloadArgs } from "./gimps-node.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const PRINT_LOADED = preloadArgs(`import { registerHooks } from "node:module";
	registerHooks({ load: (url, context, next) => (console.error(url), next(url, context)) });`);

test("status loads no other command and no package, also with a node's options in the environment", async () => {
	const env = { GIMPS_NODE_DATA_DIR: bed.folder(), GIMPS_NODE_PEERS: "5002", GIMPS_NODE_WORKERS: "1" };
	await bed.node(["--data-dir", env.GIMPS_NODE_DATA_DIR]);

	const status = bed.run(["status"], { env, program: [process.execPath, ...PRINT_LOADED, CLI] });
	expect((await status.ended).code).toBe(0);
	expect(status.stderr).toContain("/status.js");
	expect(status.stderr).not.toMatch(/\/judge\.js|\/node_modules\/|ignored environment/);
});
