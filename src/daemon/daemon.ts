// The life of a daemon: opens its resources, listens, joins the network, does periodic maintenance, and shuts down in order. create-node.ts makes and
// connects its components. A bug of this program ends the process; a peer's protocol violation never does.
import { hostname } from "node:os";
import { join } from "node:path";
import { isLoopback } from "../common/address.ts";
import type { NodeConfig } from "../config/options.ts";
import { createEngine } from "../engine/create-engine.ts";
import type { KernelReport } from "../engine/engine.ts";
import { openIdentity } from "../storage/identity.ts";
import { openLedger } from "../storage/open-ledger.ts";
import { idOfKey } from "../protocol/links/key-proof.ts";
import { loadDht } from "../net/swarm/dht.ts";
import { reachableUrl } from "../platform/own-addresses.ts";
import { VERSION } from "../platform/version.ts";
import { defaultName } from "../common/node-names.ts";
import type { ConditionerMessage, HeldReport } from "./link-conditioner.ts";
import { openHttpServers } from "./http-servers.ts";
import { createNode, type DaemonNode, folderOf, type Resources } from "./create-node.ts";
import { rememberedBy, whyRetired } from "./remembered.ts";
import type { DaemonLog } from "./reports/log.ts";
import { LOG_LINES } from "./reports/log-lines.ts";
import { count } from "./reports/message-log.ts";
import { createControl, createView, searchedAbove } from "./reports/node-state.ts";
import { SAMPLE_EVERY_MS } from "./reports/search-rate.ts";
import type { CheckAnswer, CheckRequest } from "./shared-checks.ts";

/** A power cut costs at most this much work. Less than a lease lasts, so that the node still holds its exponents when it is back. */
const SAVE_EVERY_SECONDS = 25;
/** The search range counts as done after it was for this long: a last result of another node may still be on its way. */
const QUIET_MS = 250;

type DaemonDependencies = Pick<Resources, "respond"> & Omit<DaemonLog, "end">;

export type Daemon = Awaited<ReturnType<typeof startDaemon>>;

/** Resolves once the node listens and has joined the network. Rejects with the system's error if it cannot listen or write. */
export async function startDaemon(config: NodeConfig, dependencies: DaemonDependencies) {
	const { log, respond } = dependencies;
	const dht = config.join === null ? null : await loadDht();
	const dataDir = folderOf(config);
	const onLog = (line: string): void => log.warn({ engine: line }, "engine");
	const onReady = (report: KernelReport): void => log.debug(report, LOG_LINES.kernels.text);
	const onReport = (line: string): void => log.warn({ ledger: line }, "ledger");
	// With --throttle the machine is also used for other things, so the node saves the memory of a thread.
	const ledger = await openLedger({ folder: dataDir, onReport, hasThread: config.throttle === 100 });
	try {
		const identity = openIdentity({ folder: dataDir, whyRetired: (key) => whyRetired(ledger, key), onReport });
		const { workers, threads, nice, throttle, kernel, memory } = config;
		const asked = { workers, threads, nice, throttle, kernel, ...(memory === null ? {} : { memoryMib: memory }) };
		const search = await createEngine({ ...asked, dataDir, saveEverySeconds: SAVE_EVERY_SECONDS, onLog, onReady });
		// Two workers, so that a claim does not wait for the check of a proof. They end soon, because claims are rare.
		const claims = await createEngine({ workers: 2, threads: 1, nice, idleSeconds: 2, dataDir: join(dataDir, "claims"), onLog });
		return await begin(config, dependencies, { log, ledger, identity, engines: [search, claims], dht, respond });
	} catch (error) {
		await ledger.close();
		throw error;
	}
}

async function begin(config: NodeConfig, { rename, linesLost }: DaemonDependencies, resources: Omit<Resources, "isStopping">) {
	const { ledger, engines } = resources;
	const { publicKey: key } = resources.identity;
	const id = config.join === null ? (config.id ?? config.port) : idOfKey(key);
	rename(id);
	const name = config.name ?? (config.join === null ? undefined : computerName()) ?? defaultName(id);
	let stopped: Promise<void> | null = null;
	const node = createNode(config, id, { ...resources, isStopping: () => stopped !== null });
	const { core, transport, driver, conditioner, checks, clock, work, recorder, lists } = node;
	const view = createView(config, node, { name, id, port: config.port, key, version: VERSION }, linesLost);
	const httpServers: { readonly close: () => Promise<void> }[] = [];
	const timers: NodeJS.Timeout[] = [];

	/** The core writes its last results when it stops, so the database is closed last. */
	const close = async (): Promise<void> => {
		timers.forEach(clearInterval);
		lists.stop();
		driver.feed({ type: "stop" });
		await new Promise((resolve) => setImmediate(resolve));
		driver.stop();
		conditioner.release();
		clock.stop();
		work.cancelAll();
		await Promise.all([transport.stop(), ...[...httpServers, ...engines].map((one) => one.close())]);
		await ledger.close();
		recorder.write("stopped", {});
	};
	const stop = (): Promise<void> => (stopped ??= close());

	const listening = await transport.listen();
	const control = createControl(core, (input) => driver.feed(input));
	const onRefused = (): void => count(recorder.messageLog.counts.connections_refused, "too many HTTP connections");
	const offered = { config, folder: folderOf(config), node: { id, name }, transport, view, control, onRefused };
	const http = await openHttpServers(offered, httpServers).catch(async (error: unknown) => {
		await stop();
		throw error;
	});
	const joined = config.join === null ? {} : { join: config.join };
	const invited = config.visitors === null ? {} : { visitors: reachableUrl(config.visitors) };
	recorder.write("listening", { ...listening, ...joined, ...invited, name, http, key });
	const hint = "everybody who can reach this port can join; use --network-key to prevent that";
	if (!isLoopback(config.host) && config["network-key"] === null) recorder.write("open-to-all", { host: listening.host, hint });
	driver.feed({ type: "start", restored: rememberedBy(ledger, key) });
	transport.join();
	await lists.read();
	await ledger.records((records) => driver.feed({ type: "restored-records", records }));
	driver.feed({ type: "loaded" });
	void lists.start();
	const sample = (): void => recorder.searchRate.sample(clock.now(), node.workDone());
	sample();
	timers.push(setInterval(sample, SAMPLE_EVERY_MS).unref(), setInterval(() => maintain(node), MAINTAIN_EVERY_MS).unref());
	return {
		/** Resolves when all exponents up to --to are resolved and the peers know that. */
		done: () => onceLasting(() => core.isDone, QUIET_MS),
		/** Resolves when this node's key can no longer be used. Its next start creates a new one. */
		keySpent: () => onceLasting(() => core.shared?.journals.isKeySpent === true, 0),
		/** Handles a message of the cluster that this node belongs to. report: sends an answer to the cluster. */
		handleClusterMessage: (message: ConditionerMessage | CheckAnswer, report: (answer: HeldReport | CheckRequest) => void): void => {
			conditioner.onHeld = (held) => report({ type: "held", count: held });
			checks.ask = report;
			if (message.type === "check") checks.answered(message);
			else conditioner.take(message);
		},
		/** Saves running tests, stores the last results and closes everything. May be called repeatedly. */
		stop,
	};
}

const LOOK_EVERY_MS = 100;

/** Resolves once the condition has been true for this long. */
function onceLasting(condition: () => boolean, forMs: number): Promise<void> {
	return new Promise((resolve) => {
		let since = Number.POSITIVE_INFINITY;
		const look = setInterval(() => {
			since = condition() ? Math.min(since, performance.now()) : Number.POSITIVE_INFINITY;
			if (performance.now() - since < forMs) return;
			clearInterval(look);
			resolve();
		}, LOOK_EVERY_MS).unref();
	});
}

const MAINTAIN_EVERY_MS = 60_000;

/** Deletes old save files, stores the addresses of peers, and logs the progress of the search, since finds become rare. */
function maintain(node: DaemonNode): void {
	const { core, ledger, work, recorder, workDone } = node;
	void deleteOldSaves(node);
	// Only to find peers faster after a restart, so a failure doesn't matter.
	ledger.keep({ peers: core.node.links.addressBook.answering() }, { durable: false }).catch(() => undefined);
	const above = searchedAbove(core);
	const exponent = work.testing().find(({ purpose }) => purpose === "search")?.exponent ?? null;
	if (above === null) return;
	const { tests, squarings } = workDone();
	recorder.write("searching", { above, exponent, tests_done: tests, squarings });
}

/** Save files of tests that will not be continued, because another node has resolved their exponents. */
async function deleteOldSaves({ core, engines, recorder }: DaemonNode): Promise<void> {
	for (const engine of engines)
		await engine.tidy((exponent) => core.isSettled(exponent)).catch((error: Error) => recorder.write("engine", { engine: error.message }));
}

/** The default name of a node with --join, since its users know their computers by name. Undefined in a container, whose host name is a number. */
function computerName(): string | undefined {
	const [name = ""] = hostname().split(".");
	return /^(|localhost|\d+|[0-9a-f]{12})$/.test(name) ? undefined : name;
}
