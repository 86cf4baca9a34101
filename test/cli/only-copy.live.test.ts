// A member that leaves is told which of its results and proofs no peer has.
import { afterEach, expect, test } from "vitest";
import { freePorts } from "../end-to-end/ports.ts";
import { TestBed } from "../end-to-end/test-bed.ts";
import { runGimpsNode } from "./gimps-node.ts";

const bed = new TestBed();
afterEach(() => bed.close());

test("leave warns until a peer has had everything, also after a restart", async () => {
	const dataDir = bed.folder();
	const [port, peerPort] = [await freePorts(), await freePorts()];
	const range = ["--from", "9680", "--to", "9700", "--prove-above", "0"];
	const own = [...range, "--workers", "1", "--name=Cleo", "--port", `${port}`, "--data-dir", dataDir];
	const start = (...args: string[]) => bed.node([...own, `--peers=${peerPort}`, ...args]);
	const leave = async (): Promise<string> => (await runGimpsNode(["leave"], { dataDir })).stderr;

	const alone = await start();
	await alone.logged("second run agrees");
	expect(await leave()).toMatch(/no peer is known to have \d results \(the prime M9689.*proof.*\nno peer .*--export/);
	expect(await alone.logged("only copy")).toMatchObject({ level: "warn", what: expect.stringContaining("M9689") });
	expect(await alone.ended).toEqual({ code: 0, signal: null });

	const peer = await bed.node([...range, "--port", `${peerPort}`]);
	const together = await start("--exit-when-done");
	expect(await together.ended).toEqual({ code: 0, signal: null });
	expect(together.log.map(({ msg }) => msg)).not.toContain("only copy");
	await peer.logged("proof verified", { exponent: 9_689 });
	const { hunt } = await peer.state();
	expect(hunt!.claims).toMatchObject([{ exponent: 9_689, finder: "Cleo", is_verified: true, is_new: false }]);
	await peer.end("SIGTERM");

	await (await start()).logged("range settled");
	expect(await leave()).toContain("its peers have all results");
});
