// The composition root: createNode() makes the components of a daemon and connects them, in the order of their dependencies. Events of all components
// reach the core through one function, feed; the driver gives the core's outputs back to them. src/node/create-core.ts composes a node without files.
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import type { DhtPackage } from "hyperdht";
import { formatAddress, isLoopback, parseAddress } from "../common/address.ts";
import { type NodeConfig, PUBLIC_NETWORK } from "../config/options.ts";
import type { Core } from "../node/core.ts";
import { type CoreOptions, createCore } from "../node/create-core.ts";
import { Driver } from "../node/driver.ts";
import type { Input } from "../node/events.ts";
import type { Engine } from "../engine/engine.ts";
import type { Identity } from "../storage/identity.ts";
import { hashText } from "../storage/signatures.ts";
import type { Ledger } from "../storage/open-ledger.ts";
import type { Respond } from "../protocol/respond.ts";
import { TIMING } from "../protocol/base/routines.ts";
import { DHT_LINKS, QUIET_DHT_LINKS } from "../protocol/limits.ts";
import { wireForm } from "../protocol/messages/kinds.ts";
import { mistakeIn, mistakeInRest, parseMessage } from "../protocol/messages/parse.ts";
import { dividesMersenne, refutes } from "../search/exponents.ts";
import type { BatchesRead } from "../search/shared/events.ts";
import type { SwarmOptions } from "../net/swarm/swarm.ts";
import { Transport } from "../net/transport.ts";
import { createEngineAdapter, type EngineAdapter, secondsPerCheck } from "./engine-adapter.ts";
import { openProofFiles } from "./proof-files.ts";
import { KnownLists } from "./known-lists.ts";
import { LinkConditioner } from "./link-conditioner.ts";
import { shareChecks } from "./shared-checks.ts";
import { SystemClock } from "./system-clock.ts";
import { createVerifier } from "./verifier.ts";
import { type EventRecorder, recordEvents } from "./reports/event-recorder.ts";
import type { Logger } from "./reports/log.ts";
import type { LogName } from "./reports/log-lines.ts";
import type { Work } from "./reports/search-rate.ts";
import { reloading } from "./respond-file.ts";

/** Short tests requested in advance for each worker: small exponents are tested side by side, eight at a time, while the next eight and some to spare wait. */
const ASKED_AHEAD = 20;
const GIB = 2 ** 30;

/** Parts of a node that are opened before the others, because that takes time or may fail. */
export interface Resources {
	readonly log: Logger;
	readonly ledger: Ledger;
	readonly identity: Identity;
	/** Two pools of compute processes: one for the search, one for claims and proofs of peers, so that neither waits for the other. */
	readonly engines: readonly [search: Engine, claims: Engine];
	readonly dht: DhtPackage | null;
	/** The user's function that answers the messages of the base protocol. */
	readonly respond?: Respond | undefined;
	readonly isStopping: () => boolean;
}

export interface DaemonNode {
	readonly core: Core;
	readonly driver: Driver;
	readonly clock: SystemClock;
	readonly transport: Transport;
	/** Between driver and transport: delays, holds or drops messages for a cluster. */
	readonly conditioner: LinkConditioner;
	readonly engines: Resources["engines"];
	/** Runs the tests that the core requests. */
	readonly work: EngineAdapter;
	/** Tests of claims, which nodes of one cluster share. */
	readonly checks: ReturnType<typeof shareChecks>;
	readonly ledger: Ledger;
	/** Imported lists of factors and tests. */
	readonly lists: KnownLists;
	readonly recorder: EventRecorder;
	/** Work since the start. */
	readonly workDone: () => Work;
}

export function createNode(config: NodeConfig, id: number, resources: Resources): DaemonNode {
	const { log, ledger, identity, engines, respond, isStopping } = resources;
	const [engine, checkEngine] = engines;
	const clock = new SystemClock();

	const recorder = recordEvents(log, clock.now);
	/** Logs a failure, unless it only comes from stopping the node. */
	const reportFailure = (name: LogName, facts: object): void => {
		if (!isStopping()) recorder.write(name, facts);
	};

	// The driver is created last, and no component reports an event before that.
	const feed = (input: Input): void => driver.feed(input);
	const lists = new KnownLists({
		config,
		key: identity.publicKey,
		feed,
		unwritten: () => core.shared?.journals.writer.pending ?? null,
		isSettled: (exponent) => core.isSettled(exponent),
		onFailure: (error) => reportFailure("ledger", { ledger: error.message }),
	});
	const core = createCore(coreOptions(config, id, identity), {
		random: Math.random,
		challenge: () => randomBytes(32).toString("base64url"),
		// Synchronous, because a signature takes only some 50 microseconds.
		sign: (text) => identity.sign(text),
		hash: hashText,
		refutes,
		secondsPerCheck: (exponent) => secondsPerCheck(checkEngine, exponent),
		isFactor: dividesMersenne,
		isListedComposite: (exponent) => lists.isListedComposite(exponent),
		secondsPerTest: (exponent) => engine.estimateSeconds(exponent),
		shareDone: (exponent) => work.shareDone(exponent),
		...(respond && {
			respond: reloading(respond, config.respond!, {
				onFault: (fault) => recorder.write("respond-failed", fault),
				onReload: () => recorder.write("respond-reloaded", {}),
				isStopping,
			}),
		}),
	});

	// Network
	const transport = new Transport(
		{
			host: config.host,
			port: config.port,
			limits: {
				linkLimit: config["max-links"],
				lineLimitBytes: config["max-line-kib"] * 1_024,
				linkQueueLimitBytes: config["max-queue-kib"] * 1_024,
			},
			networkKey: config["network-key"] ?? undefined,
			swarm: swarmOf(config, resources, recorder, (addresses, isBack) => feed({ type: "addresses-found", addresses, isBack })),
		},
		{
			opened: (link) => feed({ type: "opened", opened: link }),
			dialFailed: (address, reason) => feed({ type: "dial-failed", address, reason }),
			line: (link, line) => {
				const received = parseMessage(line);
				if (!conditioner.admits(received)) return;
				if (received.kind !== "fault") return feed({ type: "received", link, received });
				feed({ type: "received", link, received: { ...received, fault: { ...received.fault, hint: mistakeIn(line) } } });
			},
			fault: (link, code) => feed({ type: "received", link, received: { kind: "fault", fault: { code } } }),
			unfinished: ({ link, address }, rest) => {
				const hint = mistakeInRest(rest);
				if (hint === undefined) return;
				const fault = { code: "no-newline", hint } as const;
				recorder.performed({ type: "fault", link, peer: null, fault }, Date.now());
				recorder.write("first-fault", { peer: null, address, ...fault });
			},
			closed: (link, reason) => {
				recorder.messageLog.counts.links_closed++;
				feed({ type: "closed", link, reason });
			},
			refused: (host, reason) => recorder.refused(host, reason),
		},
	);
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

	// Computation
	const proofs = openProofFiles({
		folder: join(folderOf(config), "proofs"),
		diskBytes: config["proof-disk"] * GIB,
		engine: checkEngine,
		feed,
		onFailure: (error) => reportFailure("proof-failed", { reason: error.message }),
	});
	const checks = shareChecks(checkEngine);
	const work = createEngineAdapter({
		config,
		engine,
		checkEngine: checks,
		proofs,
		feed,
		triedElsewhere: (exponent) => lists.triedElsewhere(exponent),
		onResidue: (exponent, outcome) => {
			const agrees = lists.agreesWith(exponent, outcome);
			if (agrees !== null) recorder.write(agrees ? "residue-confirmed" : "residue-contradicted", { exponent, res64: outcome.res64 });
		},
		onFailure: (name, error) => reportFailure(name, { err: error }),
	});

	// Storage
	let unreadable: string | null = null;
	/** Peers may ask for a damaged batch again and again, so each error is logged once. */
	const nothingRead = ({ message }: Error): BatchesRead => {
		if (message !== unreadable) recorder.write("ledger", { ledger: message });
		unreadable = message;
		return { batches: [], bytes: 0, remaining: [] };
	};

	const driver = new Driver(core, {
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
			write: (records, durable, onStored) => void ledger.keep(records, { durable }).then(() => onStored(null), onStored),
			"read-batches": ({ id: order, wants }) =>
				void ledger
					.batches(wants)
					.catch(nothingRead)
					.then((read) => feed({ type: "batches-read", id: order, ...read })),
		},
		signatures: createVerifier(feed),
		engine: {
			test: ({ exponent, kind }) => work.test(exponent, kind),
			cancel: ({ exponent }) => work.cancel(exponent),
			check: ({ exponent }) => work.check(exponent),
		},
		proofs: {
			"read-piece": ({ id: order, hash, at }) => proofs.read(order, hash, at),
			"store-piece": ({ hash, at, bytes }) => proofs.keep(hash, at, bytes),
			"check-proof": ({ exponent, hash }) => proofs.check(exponent, hash),
			"drop-proof": ({ hash }) => proofs.drop(hash),
		},
	});
	const workDone = (): Work => ({ tests: work.testsDone, squarings: engines.reduce((sum, one) => sum + one.squarings(), 0) });
	return { core, driver, clock, transport, conditioner, engines, work, checks, ledger, lists, recorder, workDone };
}

/** The folder for everything that belongs to this node alone. */
export function folderOf(config: NodeConfig): string {
	return join(config["data-dir"], `node-${config.id ?? config.port}`);
}

function coreOptions(config: NodeConfig, id: number, { publicKey: key }: Identity): CoreOptions {
	const { host, port, workers, from, to, "double-check": doubleCheck } = config;
	return {
		id,
		peers: config.peers,
		// If its id is not its port, other nodes of the machine cannot derive its address from the id.
		advertise: config.advertise ?? (id !== port && isLoopback(host) ? formatAddress({ host, port }) : null),
		timing: {
			...TIMING,
			// A node pauses between finds so that users can follow. A run that ends with its search range needs no pauses.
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
		searchOptions: { key, from, to, workers, testsAtOnce: workers * ASKED_AHEAD, doubleCheck },
	};
}

/** Undefined for a node without --join. */
function swarmOf(
	config: NodeConfig,
	{ dht, identity }: Resources,
	recorder: EventRecorder,
	onFound: SwarmOptions["onFound"],
): SwarmOptions | undefined {
	if (config.join === null || dht === null) return undefined;
	const { join: name, quiet, relay } = config;
	const isForEverybody = name === PUBLIC_NETWORK && config["network-key"] === null;
	const isRelay = relay ?? (isForEverybody && !quiet);
	return {
		package: dht,
		name,
		seed: identity.seed(),
		bootstrap: config["dht-bootstrap"]?.flatMap((address) => parseAddress(address) ?? []) ?? null,
		links: quiet ? QUIET_DHT_LINKS : DHT_LINKS,
		isQuiet: quiet,
		onRelaying: isRelay ? () => recorder.write("relaying", { hint: "--relay false ends that" }) : null,
		onFound,
		onTable: (answers) => recorder.write(answers ? "table-reached" : "table-missed", { join: name }),
		onNobody: () =>
			recorder.write("nobody-found", {
				join: name,
				hint: "nodes find each other only with the same --join name and the same network key (--network-key)",
			}),
	};
}
