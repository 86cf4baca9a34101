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

/** What a test file, or a helper that it imports, uses outside of its own process. */
function liveImportsOf(start: string): string[] {
	const found: string[] = [];
	const reached = new Set([start]);
	for (const file of reached) {
		if (REAL_TIMER.test(readFileSync(root + file, "utf8"))) found.push(`${start}: a timer in ${file}`);
		for (const { target } of readImports(root, file).filter(({ isTypeOnly }) => !isTypeOnly)) {
			if (LIVE_PACKAGES.test(target) || LIVE_SOURCES.includes(target)) found.push(`${start}: ${target} in ${file}`);
			else if (target.startsWith("test/") && existsSync(root + target)) reached.add(target);
		}
	}
	return found;
}

test("only live tests use processes, sockets, browsers and timers", () => {
	const others = typeScriptFiles(`${root}test`).filter((file) => /(?<!\.live)\.test\.ts$/.test(file));
	expect(others.length).toBeGreaterThan(100);
	expect(others.flatMap((file) => liveImportsOf(`test/${file}`)).join("\n")).toBe("");
});

test("no live test has the tag quick, which would exclude it from both npm test and the long tests", () => {
	const live = typeScriptFiles(`${root}test`).filter((file) => file.endsWith(".live.test.ts"));
	expect(live.filter((file) => /tags:.*"quick"/.test(readFileSync(`${root}test/${file}`, "utf8")))).toEqual([]);
});

test("the rule follows helpers, and names modules that exist", () => {
	expect(liveImportsOf("test/end-to-end/network/chain.live.test.ts").join()).toContain(
		"node:child_process in test/helpers/daemon-process.ts",
	);
	expect(LIVE_SOURCES.filter((file) => !existsSync(root + file))).toEqual([]);
});
