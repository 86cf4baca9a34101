// The composition root: createNode() builds the components of a daemon and wires them together.
// daemon.ts calls it, and starts and stops the result. At the centre is the core, a state machine
// without I/O that contains the protocol and the search. Data flows in a circle:
//
//   transport, engine, database, ...  --feed(input)-->  driver  -->  core  --outputs-->  driver  -->  transport, engine, database, ...
//
// The driver also shows each output to the recorder, which turns it into events and into what
// the HTTP API reports.
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import type { DhtPackage } from "hyperdht";
import { formatAddress, isLoopback, parseAddress } from "../common/address.ts";
import { type NodeConfig, PUBLIC_NETWORK } from "../config/options.ts";
import type { Engine } from "../engine/engine.ts";
import { storeRunDetails } from "../gimps/run-details.ts";
import type { SwarmOptions } from "../net/swarm/swarm.ts";
import { Transport } from "../net/transport.ts";
import { type CoreOptions, createCore } from "../node/create-core.ts";
import { type Done, Driver, type Records } from "../peer/driver.ts";
import type { Input, RestoredCore } from "../node/events.ts";
import { TIMING } from "../protocol/base/routines.ts";
import { DHT_LINKS, QUIET_DHT_LINKS } from "../protocol/limits.ts";
import { wireForm } from "../protocol/messages/kinds.ts";
import { mistakeIn, mistakeInRest, parseMessage } from "../protocol/messages/parse.ts";
import type { Respond } from "../protocol/respond.ts";
import { recordsOf } from "../search/batch.ts";
import { dividesMersenne, failsQuickCheck } from "../search/exponents.ts";
import type { Want } from "../search/payloads.ts";
import type { Identity } from "../storage/identity.ts";
import type { NodeDatabase } from "../storage/node-database.ts";
import { hashText } from "../storage/signatures.ts";
import { StorageError } from "../storage/types.ts";
import { EngineAdapter, secondsPerCheck } from "../hunting/engine-adapter.ts";
import type { Emit } from "../reports/events.ts";
import { KnownLists } from "../hunting/known-lists.ts";
import { LinkConditioner } from "../peer/link-conditioner.ts";
import { ProofFiles } from "../hunting/proofs/proof-files.ts";
import { EventRecorder } from "../reports/event-recorder.ts";
import { OwnResults } from "./status/own-results.ts";
import { guarded, withReloading } from "../teaching/respond/respond-file.ts";
import type { SearchEngine } from "../hunting/search-engine.ts";
import { SharedChecks } from "../hunting/shared-checks.ts";
import { clockLagMs, SystemClock, unixSeconds } from "../peer/system-clock.ts";
import { createVerifier } from "./verifier.ts";

/**
 * Keeps a worker busy: it tests up to eight small exponents at a time, and the next ones should
 * already be waiting.
 */
const QUEUED_TESTS_PER_WORKER = 20;

/** What daemon.ts opens beforehand, because opening it takes time or may fail. */
export interface Resources {
	readonly emit: Emit;
	readonly database: NodeDatabase;
	readonly identity: Identity;
	/**
	 * Separate pools of compute processes for the search, for peers' claims of primes and for their
	 * proofs, so that none waits for another.
	 */
	readonly searchEngine: SearchEngine;
	readonly checkEngine: Engine;
	readonly proofEngine: Engine;
	/**
	 * The library for the distributed hash table (DHT) in which nodes find each other over the
	 * internet; null without --join.
	 */
	readonly dht: DhtPackage | null;
	/** The user's own function for answering messages (--respond). */
	readonly respond: Respond | undefined;
}

export type DaemonNode = ReturnType<typeof createNode>;

export function createNode(config: NodeConfig, id: number, resources: Resources, isStopping: () => boolean) {
	const { database, identity, searchEngine, checkEngine, proofEngine, respond } = resources;
	const clock = new SystemClock();
	const recorder = new EventRecorder(resources.emit, clock.now);
	recorder.messageLog.restore(database.restored.primes, unixSeconds(clock.now()));
	/** Stopping the node makes running work fail, which is not worth logging. */
	const logFailure: Emit = (name, facts) => {
		if (!isStopping()) recorder.write(name, facts);
	};
	// Peers can connect while the daemon is still opening its HTTP servers. Until start(), their
	// inputs wait here.
	let early: Input[] | null = [];
	// Callbacks like this one may name components that are created further down, since those are not
	// needed before createNode() has returned.
	const feed = (input: Input): void => (early === null ? driver.feed(input) : void early.push(input));
	const start = (restored: RestoredCore): void => {
		driver.feed({ type: "start", restored });
		for (const input of early!) driver.feed(input);
		early = null;
	};

	// A caller of the library may give a function that has no file.
	const protect = (userRespond: Respond): Respond =>
		config.respond === null
			? guarded(userRespond, "the option respond", (problem) => recorder.write("respond-failed", problem))
			: withReloading(userRespond, config.respond, recorder, isStopping, config.given);

	// The core gets randomness, cryptography, arithmetic and time estimates as synchronous functions,
	// which a simulation can replace.
	const core = createCore(coreOptions(config, id, identity), {
		random: Math.random,
		challenge: () => randomBytes(32).toString("base64url"),
		// A signature takes only about 50 microseconds.
		sign: (text) => identity.sign(text),
		hash: hashText,
		refutes: failsQuickCheck,
		secondsPerCheck: (exponent) => secondsPerCheck(checkEngine, exponent),
		isFactor: dividesMersenne,
		isListedComposite: (exponent): boolean => lists.isListedComposite(exponent),
		secondsPerTest: (exponent) => searchEngine.estimateSeconds(exponent),
		shareDone: (exponent): number => tests.shareDone(exponent),
		testsWanted: searchEngine.programs?.testsWanted,
		clockLagMs,
		...(respond && { respond: protect(respond) }),
	});

	// Network: the transport owns the connections. Most events on a connection ("link") become inputs
	// of the core.
	const limits = {
		// The default is higher in a private network.
		...(config.given.has("max-links") && { linkLimit: config["max-links"] }),
		remoteRooms: config["remote-room"],
		lineLimitBytes: config["max-line-kib"] * 1_024,
		linkQueueLimitBytes: config["max-queue-kib"] * 1_024,
	};
	let hasTwin = false;
	const swarm = swarmOptions(config, resources, recorder, feed, () => (hasTwin = true));
	const transport = new Transport(
		{ host: config.host, port: config.port, limits, networkKey: config["network-key"] ?? undefined, swarm },
		{
			opened: (link) => feed({ type: "opened", opened: link }),
			dialFailed: (address, reason) => feed({ type: "dial-failed", address, reason }),
			line: (link, line) => {
				const received = parseMessage(line);
				// An invalid line is a protocol violation ("fault"). The hint helps people who write their
				// own node to find their mistake.
				if (received.kind === "fault") {
					feed({
						type: "received",
						link,
						received: { ...received, fault: { ...received.fault, hint: mistakeIn(line) } },
					});
				} else if (conditioner.admits(received)) feed({ type: "received", link, received });
			},
			fault: (link, code) => feed({ type: "received", link, received: { kind: "fault", fault: { code } } }),
			unfinished: ({ address }, rest) => recorder.onMissingNewline(address, mistakeInRest(rest)),
			closed: (link, reason) => {
				recorder.messageLog.counts.links_closed++;
				feed({ type: "closed", link, reason });
			},
			refused: (host, reason) => recorder.onConnectionRefused(host, reason),
			visitorRefused: (connection, reason) => recorder.onVisitorRefused(connection, reason),
		},
	);
	// Messages pass through the conditioner, with which the user of a local cluster can delay them or
	// cut a link. Normally it just passes them on.
	const conditioner = new LinkConditioner({
		send: (to, message) => {
			const links = to.map(({ link }) => link);
			transport.send(links, wireForm(message));
		},
		hangUp: (link, reason) => transport.hangUp(link, reason),
		now: () => Date.now(),
		clock,
		wake: () => feed({ type: "timer" }),
	});

	// Computation: `lists` are imported results of the GIMPS project, `proofs` the files that prove
	// long tests, and `tests` runs the primality tests.
	const lists = new KnownLists({
		config,
		key: identity.publicKey,
		feed,
		hasRoom: () => core.hasRoomForListedFactors,
		checkpoint: () => driver.checkpoint(),
		unpublishedRecords: () => core.unpublishedRecords,
		isResolved: (exponent) => core.isResolved(exponent),
		onFailure: (error) => logFailure("ledger", { ledger: error.message }),
	});
	const proofs = new ProofFiles({
		folder: join(nodeFolder(config), "proofs"),
		workers: config.workers,
		isChecked: (exponent): boolean => core.exponentStatus(clock.now(), exponent)?.state === "double-checked",
		emit: recorder.write,
		onPlan: (plan) => recorder.write("proof-planned", plan),
		maxBytes: config["proof-disk"] * 2 ** 30,
		engine: proofEngine,
		feed,
		onFailure: (error) => logFailure("proof-failed", { reason: error.message }),
	});
	// In a cluster, one process can run the short tests of announced primes for all nodes.
	const sharedChecks = new SharedChecks(checkEngine);
	const tests = new EngineAdapter({
		config,
		searchEngine,
		checkEngine: sharedChecks,
		proofs,
		feed,
		isCompositeHere: (exponent) => core.isCompositeHere(exponent),
		triedElsewhere: (exponent) => lists.triedElsewhere(exponent),
		// Logs whether the number that our test ended with (its residue) matches the one in the lists.
		onResidue: (exponent, outcome) => {
			const agrees = lists.agreesWith(exponent, outcome);
			if (agrees !== null) {
				recorder.write(agrees ? "residue-confirmed" : "residue-contradicted", { exponent, res64: outcome.res64 });
			}
		},
		onResult: (result) => storeRunDetails(nodeFolder(config), result),
		onFailure: (name, error) => logFailure(name, { err: error }),
	});

	// Storage. Peers may ask for a damaged batch of results again and again, so an error that equals
	// the previous one is not logged.
	let lastReadError = "";
	const readBatches = async (requestId: number, wants: readonly Want[]): Promise<void> => {
		const result = await database.batches(wants).catch(({ message }: Error) => {
			if (message !== lastReadError) recorder.write("ledger", { ledger: message });
			lastReadError = message;
			return { batches: [], bytes: 0, remaining: [] };
		});
		feed({ type: "batches-read", id: requestId, ...result });
	};

	const ownResults = new OwnResults();
	const write = async (records: Records, durable: boolean, done: Done): Promise<void> => {
		const error = await database.write(records, { durable }).then(
			() => null,
			(reason: Error) => reason,
		);
		if (error !== null && !(error instanceof StorageError) && !isStopping()) throw error;
		done(error);
		if (error !== null) return;
		const own = (records.batches ?? []).filter(({ batch }) => batch.key === identity.publicKey);
		for (const { batch } of own) ownResults.onStored(batch);
		for (const { batch } of own) await tests.forget(recordsOf(batch).map(({ exponent }) => exponent));
	};

	// The handlers that perform the outputs of the core. node/events.ts describes the outputs.
	const driver: Driver = new Driver(core, {
		clock,
		observer: recorder,
		connections: {
			send: ({ to, message }) => conditioner.send(to, message),
			"close-link": ({ link, reason }) => conditioner.hangUp(link, reason),
			dial: ({ address, learnedFrom }) => transport.dial(address, learnedFrom),
			trust: ({ link }) => transport.trust(link),
			credit: ({ link, credit }) => transport.credit(link, credit),
			"await-drain": ({ link }) => transport.drained(link, () => feed({ type: "drained", link })),
			ban: ({ host, forMs }) => transport.ban(host, performance.now() + forMs),
		},
		storage: {
			write: (records, durable, done) => void write(records, durable, done),
			"read-batches": (output) => void readBatches(output.id, output.wants),
		},
		signatures: createVerifier(feed),
		engine: {
			test: ({ exponent, kind, isConfirmation }) => tests.test(exponent, kind, isConfirmation),
			cancel: ({ exponent }) => tests.cancel(exponent),
			check: ({ exponent }) => tests.check(exponent),
		},
		proofs: {
			"read-piece": (output) => proofs.readPiece(output.id, output.hash, output.at),
			"store-piece": ({ hash, at, bytes }) => proofs.storePiece(hash, at, bytes),
			"check-proof": ({ exponent, hash, isHashOnly }) =>
				isHashOnly ? proofs.keep(exponent, hash) : proofs.check(exponent, hash),
			"drop-proof": ({ hash }) => proofs.drop(hash),
		},
	});
	const engines = [searchEngine, checkEngine, proofEngine];
	const workDone = () => ({
		tests: tests.testsDone,
		squarings: engines.reduce((sum, engine) => sum + engine.squarings(), 0),
	});
	return {
		start,
		feed,
		core,
		driver,
		clock,
		transport,
		conditioner,
		engines,
		tests,
		proofs,
		sharedChecks,
		database,
		lists,
		recorder,
		workDone,
		ownResults,
		programs: searchEngine.programs,
		secondsPerTest: (exponent: number) => searchEngine.estimateSeconds(exponent),
		/** Whether the DHT or a link has shown that another running node has the same key. */
		hasTwin: () => hasTwin || core.hasTwin,
	};
}

/** The folder for this node's own files, such as its key and its database. */
export function nodeFolder(config: NodeConfig): string {
	return join(config["data-dir"], `node-${config.id ?? config.port}`);
}

export function coreOptions(
	config: NodeConfig,
	id: number,
	{ publicKey: key }: Pick<Identity, "publicKey">,
): CoreOptions {
	const { host, port, workers, from, to, "double-check": doubleCheck } = config;
	return {
		id,
		peers: config.peers,
		// On one machine, peers assume that a node's id is its port. A node for which that is false has
		// to advertise its address.
		advertise: config.advertise ?? (id !== port && isLoopback(host) ? formatAddress({ host, port }) : null),
		timing: {
			...TIMING,
			// A node pauses after each prime so that users can follow. A run that exits at the end of its
			// search range needs no pauses.
			generateEveryMs: config["generate-every"] ?? (config["exit-when-done"] ? 0 : TIMING.generateEveryMs),
			pingEveryMs: config["ping-every"],
			evictEveryMs: config["evict-every"],
			staleAfterMs: config["stale-after"],
		},
		links: config.links,
		dhtLinks: config.quiet ? QUIET_DHT_LINKS : DHT_LINKS,
		primeTtl: config["prime-ttl"],
		firstMessageId: Date.now(),
		searches: workers > 0,
		search: config.search,
		searchOptions: {
			key,
			from,
			to,
			workers,
			testsAtOnce: workers * QUEUED_TESTS_PER_WORKER,
			doubleCheck,
			// --quiet is for metered connections.
			relayedProofBytes: config.quiet ? 0 : config["proof-disk"] * 2 ** 30,
			isPrivate: config["network-key"] !== null,
		},
	};
}

/**
 * The options for finding peers over the internet, in the DHT ("table"). Undefined without --join.
 */
function swarmOptions(
	config: NodeConfig,
	resources: Resources,
	recorder: EventRecorder,
	feed: Driver["feed"],
	onTwinFound: () => void,
): SwarmOptions | undefined {
	const { join: name, quiet } = config;
	if (name === null || resources.dht === null) return undefined;
	const isPublicNetwork = name === PUBLIC_NETWORK && config["network-key"] === null;
	// A relay forwards data between nodes that cannot reach each other. --quiet is for metered
	// connections.
	const isRelay = config.relay ?? (isPublicNetwork && !quiet);
	const hint = "nodes find each other only with the same --join name and the same network key (--network-key)";
	return {
		package: resources.dht,
		name,
		seed: resources.identity.seed(),
		bootstrap: config["dht-bootstrap"]?.flatMap((address) => parseAddress(address) ?? []) ?? null,
		links: quiet ? QUIET_DHT_LINKS : DHT_LINKS,
		isQuiet: quiet,
		onRelaying: isRelay ? () => recorder.write("relaying", { hint: "--relay false ends that" }) : null,
		onFound: (addresses, isBack) => feed({ type: "addresses-found", addresses, isBack }),
		onDhtReachable: (isReachable) => recorder.write(isReachable ? "table-reached" : "table-missed", { join: name }),
		onTwinFound,
		onNobodyFound: () => recorder.write("nobody-found", { join: name, hint }),
	};
}
