// The `key` and `dht` commands, for private networks. key writes a new network key to a file that (on Unix) only its
// owner can read, and never overwrites a file. dht runs a bootstrap node of a distributed hash table, through which
// nodes with --join find each other. It learns their addresses, but cannot read their messages.
import { randomBytes } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { isIPv4 } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { LOOPBACK } from "../../common/address.ts";
import { type Config, optionGroup } from "../../options/reading.ts";
import { integer } from "../../options/values.ts";
import { formatNetworkKey } from "../../net/network-key.ts";
import { explainArgumentError } from "../../platform/file-error.ts";
import { ownAddresses, reachableAddress } from "../../platform/own-addresses.ts";
import { CommandError, onStopSignal } from "../../platform/shutdown.ts";
import { defineCommand, NO_OPTIONS, withFile } from "../command.ts";
import { runOrInstall, withServiceOption } from "../service/service.ts";
import type { OnState } from "../service/types.ts";

const KEY_BYTES = 32;
const OWNER_ONLY = 0o600;

export const keyCommand = defineCommand(NO_OPTIONS, {
	command: "key <file>",
	describe: "Create a key for a private network",
	builder: (yargs) => withFile(yargs, "file to write; it must not exist yet"),
	examples: [["$0 key club.key", "create a key for --network-key club.key"]],
	handler: (_, { file }) => {
		try {
			writeFileSync(file, formatNetworkKey(randomBytes(KEY_BYTES)), { mode: OWNER_ONLY, flag: "wx", flush: true });
		} catch (error) {
			const { code } = error as NodeJS.ErrnoException;
			// Remove the empty file that a failed write leaves on a full disk.
			if (code !== "EEXIST") rmSync(file, { force: true });
			throw new CommandError(
				code === "EEXIST" ? `${file} already exists: choose another name` : explainArgumentError(error, file),
			);
		}
		process.stderr.write(
			`${file} contains the key: copy it securely to each machine in the network, and start the nodes there with --network-key FILE\n`,
		);
	},
});

/** The highest valid --port, since the DHT uses four consecutive ports. */
const MAX_FIRST_PORT = 65_532;
/**
 * How often to check whether the machine's address has changed, as when the network comes up late. Without --host, the
 * DHT then reopens on the new address.
 */
const ADDRESS_CHECK_INTERVAL_MS = 5_000;

const DHT_OPTIONS = optionGroup("Network:", {
	port: { help: "first of the four consecutive UDP ports to use", fallback: "49737", read: integer(1, MAX_FIRST_PORT) },
	host: {
		help: "IPv4 address at which nodes reach this machine; default: one of its network addresses",
		read: parseHost,
	},
});

export const dhtCommand = defineCommand(DHT_OPTIONS, {
	command: "dht",
	describe: "Run a DHT bootstrap node for a private network",
	builder: (yargs) => withServiceOption(yargs),
	examples: [["$0 dht", "run it, then start each node with --join NAME --dht-bootstrap THIS_MACHINE:49737"]],
	handler: (config, argv) =>
		runOrInstall({ kind: "dht", command: ["dht"], options: DHT_OPTIONS }, argv, (onState) => runDht(config, onState)),
});

async function runDht({ port, host }: Config<typeof DHT_OPTIONS>, onState: OnState): Promise<void> {
	let address = host ?? reachableAddress();
	const isDetected = host === null;
	let close = (): Promise<void> => Promise.resolve();
	let isStopping = false;
	onStopSignal(() => {
		isStopping = true;
		void close().then(() => process.exit(0));
	});

	close = await openBootstrapNode(address, port, isDetected);
	onState("running");
	if (!isDetected) return;

	for (;;) {
		await sleep(ADDRESS_CHECK_INTERVAL_MS);
		const current = ownAddresses();
		if (isStopping || current[0] === undefined || current.includes(address)) continue;

		await close();
		address = current[0];
		close = await openBootstrapNode(address, port, isDetected);
	}
}

/**
 * Starts the DHT bootstrap node, and returns a function that closes it. `isDetected` is true if `host` was detected
 * rather than set by the user.
 */
async function openBootstrapNode(host: string, port: number, isDetected: boolean): Promise<() => Promise<void>> {
	const { loadDht, openDht, describePorts } = await import("../../net/swarm/dht.ts");
	const close = await openDht({ package: await loadDht(), host, port }).catch((error: NodeJS.ErrnoException) => {
		if (error.code === "EACCES") {
			throw new CommandError(
				`this user is not allowed to use port ${port}: choose another with --port, 1024 or higher`,
			);
		}
		if (error.code !== "EADDRINUSE") throw error;
		// An error without a `port` field means that hyperdht could not open its additional sockets. The ports from --port
		// were already found to be free.
		if (!("port" in error)) {
			throw new CommandError("cannot get enough UDP ports: stop a program that is using many of them");
		}
		throw new CommandError(`one of the UDP ports ${describePorts(port)} is in use: choose others with --port`);
	});
	const instruction = `start each node with --join NAME --dht-bootstrap ${host}:${port}`;
	process.stderr.write(`DHT bootstrap node on UDP ports ${describePorts(port)}: ${instruction}\n`);

	if (isDetected && host === LOOPBACK) {
		process.stderr.write(
			"no network found, so only nodes on this machine can connect: pass this machine's network address with --host\n",
		);
	}

	return close;
}

/**
 * Parses the DHT's --host. Returns null for 0.0.0.0, which the container image sets for all commands, but which is not
 * an address that nodes can connect to.
 */
function parseHost(text: string): string | null {
	if (text === "0.0.0.0") return null;
	if (!isIPv4(text)) throw new Error("must be an IPv4 address at which other machines reach this one");
	return text;
}
