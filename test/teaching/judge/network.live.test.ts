// judge --network: copies of a node with few links and lazy push reach all targets, and copies that
// flood do not.
import { expect, test } from "vitest";
import { DaemonProcess } from "../../helpers/daemon-process.ts";
import { findPython, localPath } from "./run-judge.ts";

async function levelsOf(
	command: readonly string[],
): Promise<{ code: number | null; levels: { level: number; passed: boolean; yours: string }[] }> {
	const judge = new DaemonProcess(["judge", "--network", "--json", "--", ...command]);
	const { code } = await judge.ended;
	return { code, ...JSON.parse(judge.stdout) };
}

test("a node with few links and lazy push reaches all targets", async () => {
	const { code, levels } = await levelsOf([findPython(), localPath("solutions/lazy-node.py"), "{port}", "{peers}"]);
	expect(levels.filter(({ passed }) => !passed)).toEqual([]);
	expect(code).toBe(0);
});

test("flooding reaches all nodes, with too many messages", async () => {
	const { code, levels } = await levelsOf([
		process.execPath,
		localPath("../classroom/flood-node.js"),
		"{port}",
		"{peers}",
	]);
	expect(levels[0]).toMatchObject({ level: 8, passed: true });
	// The first node sends 24 messages, and each of the 24 others forwards it to 23.
	expect(levels[2]).toMatchObject({ level: 10, passed: false, yours: "23.0" });
	expect(code).toBe(1);
});
