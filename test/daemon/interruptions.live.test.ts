// What the parts of a daemon do after a suspension, a crash, or a passing failure of the disk.
import { renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { EngineAdapter } from "../../src/daemon/compute/engine-adapter.ts";
import { ProofFiles } from "../../src/daemon/compute/proofs/proof-files.ts";
import { EventRecorder } from "../../src/daemon/logging/event-recorder.ts";
import { createEngine } from "../../src/engine/create-engine.ts";
import type { Input } from "../../src/search/core/events.ts";
import { event } from "../../src/search/shared/events.ts";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

it("after a suspension, a lease that is held has not expired", { tags: "long" }, async () => {
	// On Linux only Unix time goes on during a suspension.
	const suspended = "data:text/javascript,const{now}=Date;Date.now=()=>now()+8*3600e3";
	const node = await bed.node("--workers 1 --from 50000 --throttle 10".split(" "), {
		env: { NODE_OPTIONS: `--import=${suspended}` },
	});
	const state = await until("it holds a lease", async () => {
		const current = await node.state();
		return current.search.leases.length > 0 && current;
	});
	expect(state.search.leases[0]!.until).toBeGreaterThan(state.started);
});

it("after a suspension, the speed of other nodes is still right", () => {
	let now = Date.now();
	vi.useFakeTimers({ toFake: ["Date"], now: now + 8 * 3_600_000 });
	onTestFinished(() => {
		vi.useRealTimers();
	});

	const recorder = new EventRecorder(
		() => {},
		() => now,
	);

	// One test a second, for an hour.
	for (let seq = 1; seq <= 720; seq++) {
		now += 5_000;
		const written = Math.floor(now / 1_000) + 8 * 3_600;
		recorder.performed(event("page-taken", { key: "k", seq, written, records: 5, tests: 5, squarings: 5 }), now);
	}
	expect(recorder.searchRate.othersRate(now, () => true).tests).toBeCloseTo(1, 1);
});

it("the database works again after the system could not look at its file", async () => {
	const folder = bed.folder();
	const [path, away] = [join(folder, "ledger.sqlite"), join(folder, "away")];
	const database = await openNodeDatabase({ folder, onReport: () => {} });
	onTestFinished(() => database.close());

	// ELOOP stands in for EIO, ESTALE and EACCES.
	renameSync(path, away);
	symlinkSync(path, path);
	await expect(database.write({ peers: [] })).rejects.toThrow();

	renameSync(away, path);
	await database.write({ peers: [] });
});

it(
	"a proof survives a crash, although the time of its test is only a guess after the restart",
	{ tags: "long" },
	async () => {
		const dataDir = bed.folder();
		const engine = await createEngine({ workers: 1, threads: 1, nice: 0, dataDir });
		onTestFinished(() => engine.close());

		const run = (seconds: number): Promise<Input> =>
			new Promise((feed) => {
				const onFailure = expect.unreachable as never;
				new EngineAdapter({
					config: { kind: "prp", search: "shared", "prove-above": 60 },
					searchEngine: { ...engine, estimateSeconds: () => seconds },
					checkEngine: engine,
					proofs: new ProofFiles({ folder: join(dataDir, "proofs"), maxBytes: 1e9, engine, feed: () => {}, onFailure }),
					isCompositeHere: () => false,
					triedElsewhere: () => undefined,
					onResidue: () => {},
					onFinished: () => {},
					feed,
					onFailure,
				}).test(9_689);
			});

		expect(await run(100)).toHaveProperty("outcome.proof");
		expect(await run(50)).toHaveProperty("outcome.proof");
	},
);
