// The life cycle of a node, as `gimps-node run` starts it: open the database, the key and the
// compute engines, listen, join the network, do periodic maintenance, and shut down in the right
// order. create-node.ts builds and connects the components in between.
import { hostname } from "node:os";
import { join, resolve as absolute } from "node:path";
import { formatAddress, isLoopback, parseAddress } from "../common/address.ts";
import { defaultName } from "../common/node-names.ts";
import type { NodeConfig } from "./config/options.ts";
import { divideCores } from "../engine/cores.ts";
import { createEngine } from "../engine/create-engine.ts";
import type { KernelReport, OnWarning } from "../engine/engine.ts";
import { reachableUrl, watchOwnAddress } from "../platform/own-addresses.ts";
import { VERSION } from "../platform/version.ts";
import { idOfKey } from "../protocol/links/key-proof.ts";
import type { Respond } from "../protocol/respond.ts";
import type { LeaseOptions } from "../storage/folder-lease.ts";
import { readKeysSinceLastMistake } from "../storage/former-keys.ts";
import { hasIdentity, openIdentity, replaceKey } from "../storage/identity.ts";
import { openNodeDatabase } from "../storage/node-database.ts";
import { StorageError } from "../storage/types.ts";
import { addressWarnings } from "./address-warnings.ts";
import { addressesOf, type NodeAddresses } from "./addresses.ts";
import { OwnerControl } from "./control/handlers/owner-control.ts";
import { PauseGate } from "./control/handlers/pause-gate.ts";
import { createNode, type DaemonNode, nodeFolder, type Resources } from "./create-node.ts";
import { createSearchEngine } from "./compute/create-search-engine.ts";
import type { EventBus } from "./logging/events.ts";
import { createControl, HttpServers } from "./http-servers.ts";
import type { ConditionerMessage, HeldReport } from "../peer/link-conditioner.ts";
import type { LogLosses } from "./logging/event-log.ts";
import { Club } from "./state/collect/club.ts";
import { Members, MEMBERS_INTERVAL_MS } from "./state/collect/members.ts";
import { createView } from "./state/collect/create-view.ts";
import { OWN_STATUS_INTERVAL_MS, OwnStatus } from "./own-status.ts";
import { createProgressLog } from "./logging/progress-log.ts";
import type { RecentEvents } from "./logging/recent-events.ts";
import { SAMPLE_INTERVAL_MS } from "./logging/search-rate.ts";
import { foldersLeftBehind } from "./left-behind.ts";
import { loadSwarm, protectRespond } from "./optional-parts.ts";
import { PEER_MEMORY_INTERVAL_MS } from "./peer-memory.ts";
import { restoreCore, whyRetired } from "./restore.ts";
import type { CheckAnswer, CheckRequest } from "./compute/shared-checks.ts";

/**
 * How often running tests are saved, and so how much work a power cut costs. The engine saves large
 * tests less often.
 */
const SAVE_INTERVAL_SECONDS = 25;
const MAINTENANCE_INTERVAL_MS = 60_000;
/**
 * The search must stay finished for this long before we report it, because a last result of another
 * node may still be on its way.
 */
const DONE_DELAY_MS = 250;
/** An idle node leaves this late, so that the command can still read its answer. */
const LEAVE_DELAY_MS = 2_000;

export interface Dependencies {
	readonly events: EventBus;
	readonly recent: RecentEvents;
	readonly lease: LeaseOptions;
	readonly logLosses: LogLosses;
	readonly respond?: Respond | undefined;
	/** Replaces the port as the id of a node without --id and --join. */
	readonly defaultId?: ((key: string) => number) | undefined;
	/** Shortens the start of a node that has been asked to stop. */
	readonly signal?: AbortSignal;
}

export type Daemon = Awaited<ReturnType<typeof startNode>>;

/**
 * Resolves once the node listens and has loaded its stored results. Rejects if it cannot listen, or
 * cannot use its data folder.
 */
export async function startDaemon(config: NodeConfig, dependencies: Dependencies): Promise<Daemon> {
	try {
		return await openAndStart(config, dependencies);
	} catch (error) {
		// Damage in an earlier batch shows only when the results are loaded. It is marked by now, so
		// that opening the database again replaces it.
		if (!(error instanceof StorageError) || error.code !== "damaged") throw error;
		return openAndStart(config, dependencies);
	}
}

async function openAndStart(given: NodeConfig, dependencies: Dependencies): Promise<Daemon> {
	const { events, respond } = dependencies;
	const { emit } = events;
	const swarm = await loadSwarm(given);
	const folder = nodeFolder(given);
	const onLog: OnWarning = (line, kind) => emit("engine", { engine: line, ...(kind && { kind }) });
	const onReport = (line: string): void => emit("ledger", { ledger: line });
	// A node with --throttle shares its machine with other work, so it saves the memory of a database
	// thread.
	const database = await openNodeDatabase({
		...dependencies.lease,
		folder,
		onReport,
		hasThread: given.throttle === 100,
	});
	try {
		for (const idle of hasIdentity(folder) ? [] : await foldersLeftBehind(folder)) {
			const hint = `to continue them with their key, stop this node, and replace ${folder} with that folder`;
			emit("tests-left-behind", { folder: idle, hint });
		}
		const identity = openIdentity({ folder, whyRetired: (key) => whyRetired(database.restored, key), onReport });
		const config = await withCores(given, folder, dependencies);
		const { workers, threads, nice, throttle, kernel, memory } = config;
		const limits = { workers, threads, nice, throttle, kernel, ...(memory === null ? {} : { memoryMib: memory }) };
		const onReady = (report: KernelReport): void => emit("kernels", report);
		const saves = { dataDir: folder, saveEverySeconds: SAVE_INTERVAL_SECONDS };
		const search = { ...limits, ...saves, keepsTrying: true, onLog, onReady };
		const searchEngine = await createSearchEngine(config, search, emit, dependencies.signal);
		// Checks are rare, so their processes exit soon when idle. That of a claim takes a minute at
		// most, and is not throttled.
		const checks = { threads: 1, nice, kernel, idleSeconds: 2, dataDir: join(folder, "claims"), onLog };
		const checkEngine = await createEngine({ ...checks, workers: 1 });
		const proofEngine = await createEngine({
			...checks,
			workers: 2,
			throttle,
			saveEverySeconds: SAVE_INTERVAL_SECONDS,
		});
		const engines = { searchEngine, checkEngine, proofEngine };
		// From here on, a program counts as a worker.
		const withPrograms = { ...config, workers: workers + config.program.length };
		return await startNode(withPrograms, dependencies, {
			emit,
			emitsMessages: events.wantsMessages,
			database,
			identity,
			...engines,
			swarm,
			respond,
		});
	} catch (error) {
		await database.close();
		throw error;
	}
}

/** Returns the config with the workers and threads that --cores stands for. */
async function withCores(config: NodeConfig, dataDir: string, { events, signal }: Dependencies): Promise<NodeConfig> {
	const { cores, from, kernel } = config;
	if (cores === null) return config;
	const onMeasure = (): void => events.emit("measuring-cores", {});
	const makesProofs = config.search === "shared" && config.kind !== "ll";
	const proof = { power: makesProofs ? null : 0, diskGib: config["proof-disk"] };
	const choice = await divideCores({ cores, exponent: from, proof, kernel, dataDir, onMeasure, signal });
	if (signal?.aborted !== true) events.emit("cores-divided", choice);
	return { ...config, workers: choice.workers, threads: choice.threads };
}

async function startNode(config: NodeConfig, dependencies: Dependencies, resources: Resources) {
	const key = resources.identity.publicKey;
	const id = config.join === null ? (config.id ?? dependencies.defaultId?.(key) ?? config.port) : idOfKey(key);
	const name = config.name ?? (config.join === null ? undefined : computerName()) ?? defaultName(id);
	dependencies.events.nodeId = id;
	let stopping: Promise<void> | null = null;
	const isStopping = (): boolean => stopping !== null;
	const respond = await protectRespond(config, resources.respond, resources.emit, isStopping);
	const gate = new PauseGate();
	const pausable = { searchEngine: gate.guard(resources.searchEngine), proofEngine: gate.guard(resources.proofEngine) };
	const node = createNode(config, id, { ...resources, ...pausable, respond }, isStopping);
	const control = new OwnerControl(config, node, gate, dependencies.recent);
	const { core, driver, transport, recorder, conditions } = node;
	const httpServers = new HttpServers(config, node);
	const timers: NodeJS.Timeout[] = [];
	const stop = (): Promise<void> => {
		timers.forEach(clearInterval);
		conditions.stop();
		control.stop();
		stopping ??= shutDown(node, httpServers, nodeFolder(config));
		return stopping;
	};

	const address = await transport.listen();
	const { recent } = dependencies;
	const ownStatus = new OwnStatus(config, { ...node, key, recent, isPaused: () => control.pauseReason !== null });
	const club = new Club(config, node, { id, name }, ownStatus);
	const members = new Members(node, config, club);
	const view = createView(
		config,
		{ ...node, club, members, recent },
		{ name, id, port: config.port, key, version: VERSION },
		dependencies.logLosses,
		() => control.pauseReason,
	);
	let addresses: NodeAddresses;
	try {
		const httpUrl = await httpServers.open({ id, name }, view, createControl(node));
		const visitors = config.visitors === null ? undefined : reachableUrl(config.visitors, config["public-url"]);
		addresses = addressesOf(address, { http: httpUrl, visitors: visitors ?? null });
		recorder.write("listening", {
			...address,
			join: config.join ?? undefined,
			visitors,
			name,
			http: httpUrl,
			key,
			folder: absolute(nodeFolder(config)),
		});
		const hint = "everybody who can reach this port can join; use --network-key to prevent that";
		if (!isLoopback(address.host) && config["network-key"] === null) {
			recorder.write("open-to-all", { host: address.host, hint });
		}
		for (const warning of await addressWarnings(config, address.host)) {
			recorder.write("not-reachable", { hint: warning });
		}
		control.restore();
		await load(config, node, resources);
		control.listen(() => view.state(), club);
	} catch (error) {
		await stop();
		throw error;
	}
	void node.lists.watch();
	// A default name may be that of the computer, which is not published without being asked for.
	const publishedName = node.database.summaries.get(key)?.name ?? "";
	if (config.name !== null && config.name.trim() !== publishedName) driver.feed({ type: "named", name });
	ownStatus.publish();
	members.update();

	const sampleSpeed = (): void => recorder.searchRate.sample(node.clock.now(), node.workDone());
	sampleSpeed();
	const logProgress = createProgressLog(recorder, node.clock.now());
	timers.push(
		setInterval(() => members.onTimer(), MEMBERS_INTERVAL_MS).unref(),
		setInterval(() => node.peerMemory.save(), PEER_MEMORY_INTERVAL_MS).unref(),
		setInterval(sampleSpeed, SAMPLE_INTERVAL_MS).unref(),
		setInterval(() => maintain(node, logProgress), MAINTENANCE_INTERVAL_MS).unref(),
	);
	if (ownStatus.isPublished) timers.push(setInterval(() => ownStatus.publish(), OWN_STATUS_INTERVAL_MS).unref());
	if (config.followsOwnAddress === true) timers.push(followOwnAddress(config, node));
	// The owner of a node that has never had company knows where its results are.
	const isMember = (): boolean => {
		const isInvited = config.join !== null || config["network-key"] !== null || config.peers.length > 0;
		return isInvited || (core.sharedStatus(node.clock.now())?.keys.length ?? 0) > 1;
	};
	return {
		addresses,
		/** Plain data: the answer to GET /state. */
		status: () => view.state(),
		/**
		 * Resolves when the search has finished its range and, if it is shared, has waited up to a
		 * minute for its peers (search/shared/termination.ts). Its results must be stored.
		 */
		done: () =>
			conditions
				.until(() => core.isDone && !core.isLeaving, DONE_DELAY_MS)
				.then(() => (isMember() ? warnOfSoleCopies(node) : undefined)),
		/** Resolves when the node has finished its begun tests after `gimps-node leave`. */
		left: () =>
			conditions
				.until(() => core.isLeaving && core.isDone, LEAVE_DELAY_MS)
				.then(() => warnOfSoleCopies(node))
				.then(() => warnOfCopiesOfClub(node, club))
				.then(() => control.onLeft()),
		/** Resolves when this node's key can no longer be used. The next start generates a new one. */
		keySpent: () => conditions.until(() => core.needsNewKey || node.hasTwin(), 0),
		/** Resolves when this node has stopped searching, because it has made too many mistakes. */
		gaveUp: () => conditions.until(() => core.hasGivenUp, 0),
		/**
		 * Handles a message from the cluster that started this node. `sendToCluster` is used for all
		 * later messages in the other direction.
		 */
		handleClusterMessage(
			message: ConditionerMessage | CheckAnswer,
			sendToCluster: (message: HeldReport | CheckRequest) => void,
		): void {
			// The conditioner delays or holds back messages on the cluster's command. sharedChecks asks
			// the cluster to test the primes that peers announce.
			node.conditioner.onHeld = (count) => sendToCluster({ type: "held", count });
			node.sharedChecks.sendToCluster = sendToCluster;
			if (message.type === "check") node.sharedChecks.onAnswer(message);
			else node.conditioner.handleCommand(message);
		},
		/**
		 * Saves running tests, stores the last results and closes everything. May be called repeatedly.
		 */
		stop: (): Promise<void> => {
			if (!isStopping()) node.peerMemory.save();
			return stop();
		},
	};
}

/**
 * Joins the network right away. A shared search begins with the input "loaded", after the stored
 * results and any imported GIMPS lists are read.
 */
async function load(config: NodeConfig, node: DaemonNode, { identity, searchEngine }: Resources): Promise<void> {
	const { database, driver } = node;
	const restored = restoreCore(database.restored, identity.publicKey, readKeysSinceLastMistake(nodeFolder(config)));
	// Times that were assigned to the records of an earlier release must outlast the next batch.
	const { unwrittenTimes = [] } = database.restored;
	if (unwrittenTimes.length > 0) database.write({ unwrittenTimes }, { durable: false }).catch(() => {});
	node.start({ type: "start", restored });
	if (node.peerMemory.deliveredSeq > 0) driver.feed({ type: "peers-expected" });
	node.transport.join();
	await node.lists.read();
	await database.records((records) => driver.feed({ type: "restored-records", records }));
	if (config.search === "shared") {
		await node.ownResults.restore(database, identity.publicKey, node.core.ownBatchCount);
		const saves = await searchEngine.savedTests();
		driver.feed({ type: "files-found", saves, downloads: node.proofs.interrupted });
	}
	driver.feed({ type: "loaded" });
}

function followOwnAddress({ advertise, port }: NodeConfig, { feed, recorder }: DaemonNode): NodeJS.Timeout {
	return watchOwnAddress(parseAddress(advertise ?? "")?.host, (host) => {
		const address = formatAddress({ host, port });
		recorder.write("address-changed", { address });
		feed({ type: "address-changed", address });
	});
}

async function warnOfSoleCopies({ recorder, soleCopies }: DaemonNode): Promise<void> {
	const undelivered = await soleCopies.find();
	if (undelivered !== null) recorder.write("only-copy", { ...undelivered, hint: soleCopies.remedy });
}

async function warnOfCopiesOfClub({ recorder, soleCopies }: DaemonNode, club: Club): Promise<void> {
	const kept = await soleCopies.findOfClub(club.invitedMachines());
	if (kept !== null) recorder.write("only-copy", { ...kept, hint: soleCopies.clubRemedy });
}

/** The core stores its last results when it receives "stop", so the database is closed last. */
async function shutDown(node: DaemonNode, httpServers: HttpServers, folder: string): Promise<void> {
	node.lists.stop();
	node.driver.feed({ type: "stop" });
	await new Promise((resolve) => setImmediate(resolve));
	const linksClosed = node.stop();
	node.tests.cancelAll();
	node.proofs.close();
	await Promise.all([linksClosed, httpServers.close(), ...node.engines.map((engine) => engine.close())]);
	try {
		// The folder is still locked. A key with a fork or a mistake is retired by the next start.
		if (node.hasTwin() && !node.core.needsNewKey && !node.core.hasGivenUp) {
			replaceKey(folder, "copied", (line) => node.recorder.write("ledger", { ledger: line }));
		}
	} finally {
		await node.database.close();
	}
	// The next key must not publish the result that showed a mistake, since it may be the wrong one.
	if (node.core.needsNewKey || node.core.hasGivenUp) await node.tests.forget();
	node.recorder.write("stopped", {});
}

function maintain(
	{ core, clock, driver, engines, tests, proofs, recorder, workDone }: DaemonNode,
	logProgress: ReturnType<typeof createProgressLog>,
): void {
	// Delete, after a grace period, the save files of tests whose exponents have been resolved,
	// unless they are checks that will continue, and those of tests that ended long ago.
	for (const engine of engines) {
		engine
			.removeSupersededSaves((exponent) => core.isSuperseded(exponent))
			.catch((error: Error) => recorder.write("engine", { engine: error.message }));
	}
	if (core.unpublishedRecords === 0 && !driver.isStorageFailing) {
		void tests.removeSupersededProofs((exponent) => core.isSuperseded(exponent));
	}
	const cpuSeconds = engines.reduce((sum, engine) => sum + engine.cpuSeconds(), 0);
	const work = { testing: tests.running(), testsDone: tests.testsDone, squarings: workDone().squarings, cpuSeconds };
	logProgress({ now: clock.now(), above: core.status().searchedAbove, ...work });
	for (const { exponent, done, to_go } of proofs.running()) {
		recorder.write("checking-proof", { exponent, percent: Number((100 * done).toFixed(2)), seconds_to_go: to_go });
	}
}

/**
 * The default name with --join. Undefined if the host name says nothing: it is empty, "localhost",
 * a number, or the hex id of a container.
 */
function computerName(): string | undefined {
	const [name = ""] = hostname().split(".");
	return /^(|localhost|\d+|[0-9a-f]{12})$/.test(name) ? undefined : name;
}
