// Keeps `npm test` quick and independent of the machine's load: a test that uses other processes,
// sockets, browsers or real time belongs into a file named *.live.test.ts.
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { readImports, typeScriptFiles } from "../helpers/import-graph.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));

const LIVE_PACKAGES = /^(node:(child_process|net|tls|https?|dgram)|playwright-core|ws|hyperdht)$/;
/** The modules through which the program starts processes and servers. */
const LIVE_SOURCES = [
	"src/daemon/daemon.ts",
	"src/daemon/running-node.ts",
	"src/engine/create-engine.ts",
	"src/engine/measure.ts",
	"src/http/serve.ts",
	"src/teaching/judge/this-machine.ts",
	"src/library/engine.ts",
	"src/library/node.ts",
];
const REAL_TIMER = /^import .*\b(setTimeout|setInterval)\b.* from "node:timers|\bsetTimeout\(resolve\b/m;

/** The modules that may create a temporary folder themselves. */
const MAY_CALL_MKDTEMP = [
	"test/helpers/clean-up.ts",
	// Its folder is a control group.
	"test/helpers/stalls.ts",
	// It keeps the folder of a failed seed, and its processes end with their PID namespace.
	"test/events/run-seed.ts",
];

const liveTests = typeScriptFiles(`${root}test`)
	.filter((file) => file.endsWith(".live.test.ts"))
	.map((file) => `test/${file}`);
const read = (file: string): string => readFileSync(root + file, "utf8");
const importsOf = (file: string): string[] =>
	readImports(root, file).flatMap(({ target, isTypeOnly }) => (isTypeOnly ? [] : target));

/** These test files, and the helpers that they import directly or not. */
function withHelpers(files: readonly string[]): string[] {
	const reached = new Set(files);
	for (const file of reached) {
		for (const target of importsOf(file)) {
			if (target.startsWith("test/") && existsSync(root + target)) reached.add(target);
		}
	}
	return [...reached];
}

/** What a test file, or a helper that it imports, uses outside of its own process. */
function liveImportsOf(start: string): string[] {
	return withHelpers([start]).flatMap((file) => {
		const live = importsOf(file).filter((target) => LIVE_PACKAGES.test(target) || LIVE_SOURCES.includes(target));
		if (REAL_TIMER.test(read(file)) && !read(file).includes("if (!vi.isFakeTimers()) throw")) live.push("a timer");
		return live.map((what) => `${start}: ${what} in ${file}`);
	});
}

test("only live tests use processes, sockets, browsers and timers", () => {
	const others = typeScriptFiles(`${root}test`).filter((file) => /(?<!\.live)\.test\.ts$/.test(file));
	expect(others.length).toBeGreaterThan(100);
	expect(others.flatMap((file) => liveImportsOf(`test/${file}`)).join("\n")).toBe("");
});

test("live tests leave the removal of temporary folders to the runner, which first kills their processes", () => {
	const callers = withHelpers(liveTests).filter((file) => /\bmkdtemp\w*\(/.test(read(file)));
	expect(
		callers.filter((file) => !MAY_CALL_MKDTEMP.includes(file)),
		"replace mkdtemp with temporaryFolder() from test/helpers/clean-up.ts, and don't remove the folder",
	).toEqual([]);
});

test("the rule follows helpers, and names modules that exist", () => {
	expect(liveImportsOf("test/end-to-end/network/chain.live.test.ts").join()).toContain(
		"node:child_process in test/helpers/daemon-process.ts",
	);
	expect(LIVE_SOURCES.filter((file) => !existsSync(root + file))).toEqual([]);
});
