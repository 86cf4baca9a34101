// Which node `gimps-node status` shows, if several run in one data folder.
import { afterEach, expect, it } from "vitest";
import { freePorts } from "../end-to-end/ports.ts";
import { TestBed } from "../end-to-end/test-bed.ts";
import { runGimpsNode } from "./gimps-node.ts";

const bed = new TestBed();
afterEach(() => bed.close());

it("status PORT shows the node that listens for peers there, and sends it no HTTP", async () => {
	const dataDir = bed.folder();
	const http = await freePorts();
	const nodes = await Promise.all([
		bed.node(["--data-dir", dataDir, "--http", String(http)]),
		bed.node(["--data-dir", dataDir, "--id", "7"]),
	]);
	await Promise.all(nodes.map((node) => node.logged("node started")));
	const portsShown = async (port: number): Promise<number[]> => {
		const { out } = await runGimpsNode(["status", String(port), "--json"], { dataDir });
		return out.split("\n").flatMap((line) => (line === "" ? [] : JSON.parse(line).port));
	};
	for (const { port } of nodes) expect(await portsShown(port)).toEqual([port]);
	expect(await portsShown(http)).toEqual([nodes[0].port]);
	expect(nodes.flatMap(({ log }) => log.filter(({ msg }) => msg === "fault"))).toEqual([]);
});
