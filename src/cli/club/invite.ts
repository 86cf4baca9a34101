// The command invite: writes the file with which the members of a club join its search.
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { isLoopback, parseAddress } from "../../common/address.ts";
import { checkRange, NODE_OPTIONS } from "../../config/options.ts";
import { optionGroup, UsageError } from "../../config/reading.ts";
import { KnownStore } from "../../gimps/known/known-store.ts";
import { formatNetworkKey } from "../../net/network-key.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { LARGEST_EXPONENT } from "../../search/exponents.ts";
import { defineCommand, withFile } from "../command.ts";
import { formatInvitation, MAX_ADDRESSES, MAX_FACTS } from "./invitation.ts";

const INVITE_OPTIONS = optionGroup("Club:", {
	from: { help: "lowest exponent to search; required", read: NODE_OPTIONS.from.read },
	to: NODE_OPTIONS.to,
	join: { help: "name of the network in the DHT", fallback: "club", read: NODE_OPTIONS.join.read },
	"network-key": { ...NODE_OPTIONS["network-key"], help: "key file of an existing network; default: a new key" },
	peers: { ...NODE_OPTIONS.peers, help: "members that are always on, as HOST:PORT,HOST:PORT, in place of a DHT" },
	"dht-bootstrap": { ...NODE_OPTIONS["dht-bootstrap"], help: "HOST:PORT of gimps-node dht; default: the public DHT" },
	"data-dir": { ...NODE_OPTIONS["data-dir"], help: "data folder with the imported lists" },
});

export const inviteCommand = defineCommand(INVITE_OPTIONS, {
	command: "invite <file>",
	describe: "Write an invitation to search together",
	builder: (yargs) =>
		withFile(yargs, "file to write; it must not exist yet").example(
			"$0 invite club.txt --from 160000000 --to 161000000",
			"found a club",
		),
	handler: (config, { file }) => {
		const { from, to, peers, join: network, "data-dir": dataDir } = config;
		if (from === null) throw new UsageError("an invitation needs a range: give --from");
		checkRange({ from, to });
		const bootstrap = config["dht-bootstrap"] ?? [];
		const addresses = [...peers, ...bootstrap];
		if (addresses.length > MAX_ADDRESSES) {
			throw new UsageError(`give at most ${MAX_ADDRESSES} addresses: one is enough`);
		}
		if (existsSync(file)) throw new CommandError(`${file} exists already: give another name`);
		const store = KnownStore.existsIn(dataDir) ? new KnownStore(dataDir) : undefined;
		const facts = store?.facts(from, to ?? LARGEST_EXPONENT, MAX_FACTS + 1) ?? [];
		store?.close();
		if (facts.length > MAX_FACTS) throw new UsageError("the lists are too long for an invitation: give a lower --to");
		const key = formatNetworkKey(config["network-key"] ?? randomBytes(32));
		const usesDht = config.given.has("join") || bootstrap.length > 0 || peers.length === 0;
		const text = formatInvitation({ network, key, peers, bootstrap, usesDht, from, to, facts });
		writeAtomicallySync(file, text, { mode: 0o600 });
		const local = addresses.find((address) => isLoopback(parseAddress(address)!.host));
		if (local !== undefined) {
			process.stderr.write(`only members on this machine can reach ${local}: for others, give HOST:PORT\n`);
		}
		process.stderr.write(
			`wrote ${file}, with the network's key and ${facts.length} ${facts.length === 1 ? "entry" : "entries"} of imported lists. Pass it on privately; each member, you too, runs: gimps-node join ${file} --name NAME\n`,
		);
	},
});
