// A member hands its proofs to a paused one and leaves, with real daemons.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { runGimpsNode } from "../../cli/gimps-node.ts";
import { FAST_TIMERS } from "../../helpers/fast-timers.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { freePorts } from "../../helpers/ports.ts";
import { test } from "../../helpers/test-with-bed.ts";
import { until } from "../../helpers/until.ts";

const PATIENT = { timeout: isFullSweep ? 600_000 : 180_000, interval: 200 };
/** Neither range has a prime, which a peer would test itself instead of verifying its proof. */
const [FROM, TO] = isFullSweep ? [10_000, 11_200] : [9_700, 9_800];

test(
	"a paused member keeps every proof through kills, and verifies each once after its author has left",
	{ timeout: 900_000 },
	async ({ bed, expect }) => {
		const [port, key, out] = [await freePorts(2), join(bed.folder(), "club.key"), bed.folder()];
		await runGimpsNode(["key", key], { dataDir: bed.folder() });
		const member = (name: string, ownPort: number, from: number, to: number) => {
			const dataDir = bed.folder();
			const own = ["--port", `${ownPort}`, "--data-dir", dataDir, "--workers", "1", `--name=${name}`];
			const search = [
				`--network-key=${key}`,
				`--from=${from}`,
				`--to=${to}`,
				"--prove-above=0",
				"--stale-after",
				"600",
			];
			const names = (): string[] => readdirSync(join(dataDir, `node-${ownPort}`, "proofs")).toSorted();
			return {
				start: (...more: string[]) => bed.node([...own, ...search, ...more], { env: FAST_TIMERS }),
				run: (...args: string[]) => runGimpsNode(args, { dataDir }),
				hashes: (extension: string) => names().flatMap((each) => (each.endsWith(extension) ? each.split(".")[0]! : [])),
			};
		};
		// Anna's range has no exponent, so she repeats none of Dan's tests.
		const [dan, anna] = [member("Dan", port, FROM, TO), member("Anna", port + 1, 9_698, 9_698)];
		const danNode = await dan.start();
		let annaNode = await anna.start();
		await annaNode.logged("range settled");
		await anna.run("pause");
		await expect.poll(() => danNode.stdout, PATIENT).toContain("range settled");
		const proofs = dan.hashes(".proof");
		expect(proofs.length).toBeGreaterThan(4);
		const killAnna = async (): Promise<void> => {
			await annaNode.end("SIGKILL");
			expect(anna.hashes(".proof")).toEqual(expect.arrayContaining(dan.hashes(".sent")));
			annaNode = await anna.start(`--peers=${port}`);
		};
		for (let kills = 0; kills < 5 && anna.hashes(".proof").length < proofs.length; kills++) {
			await killAnna();
			const files = anna.hashes("").length;
			await until(
				"a file arrives",
				() => anna.hashes("").length > files || anna.hashes(".proof").length === proofs.length,
			);
		}
		await killAnna();
		await expect.poll(() => dan.hashes(".sent"), PATIENT).toEqual(proofs);
		await expect
			.poll(async () => (await danNode.state()).club!.members[1], PATIENT)
			.toMatchObject({ is_connected: true });

		expect((await dan.run("leave")).stderr).not.toMatch(/warning.*proof/);
		expect(await danNode.ended).toEqual({ code: 0, signal: null });
		expect(danNode.log.filter(({ level }) => level !== "info")).toEqual([]);
		await killAnna();
		await expect.poll(async () => (await anna.run("status")).out, PATIENT).toMatch(/Dan\b.* left/);
		expect((await anna.run("status")).out).not.toMatch(/Warning|Not connected/);
		expect(anna.hashes(".verified")).toEqual([]);

		await killAnna();
		await expect.poll(async () => (await annaNode.state()).addresses).toMatchObject([{ has_left: true }]);
		await anna.run("resume");
		const verified = () => annaNode.log.filter(({ msg }) => msg === "proof verified");
		await expect.poll(verified, PATIENT).toHaveLength(proofs.length);
		expect(anna.hashes(".verified")).toEqual(proofs);
		await anna.run("results", "--export", out, "--all", "--user=club");
		expect(readFileSync(join(out, "results.json.txt"), "utf8").match(/"proof"/g)).toHaveLength(proofs.length);
	},
);
