// The command join: turns an invitation into options of the command run, which the member's own
// options override, and runs the node or installs it as a service.
import { randomInt } from "node:crypto";
import { readdirSync } from "node:fs";
import { resolve } from "node:path";
import { formatAddress, isLoopback, parseAddress } from "../../common/address.ts";
import { encodingOf } from "../../common/text-encoding.ts";
import { checkNode, NODE_OPTIONS, type NodeConfig } from "../../config/options.ts";
import { gatherOptions, readConfig } from "../../config/reading.ts";
import { KnownStore } from "../../gimps/known/known-store.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { reachableAddress } from "../../platform/own-addresses.ts";
import { readLimitedSync } from "../../platform/retrying-files.ts";
import { makeFolder } from "../../storage/data-folder.ts";
import { defineCommand, switchOption, withFile } from "../command.ts";
import { run } from "../run.ts";
import { formatInvitation, type Invitation, MAX_FILE_MIB, parseInvitation } from "./invitation.ts";
import { installService } from "./service.ts";

export const joinCommand = defineCommand(NODE_OPTIONS, {
	command: "join <file>",
	describe: "Run a node with an invitation",
	builder: (yargs) =>
		withFile(yargs, "the invitation")
			.option("service", switchOption("install the node as a systemd service, which starts at boot"))
			.example("$0 join club.txt --name Sophie --cores all", "search with a club"),
	handler: async (own, argv) => {
		const bytes = readLimitedSync(argv.file, MAX_FILE_MIB);
		const invitation = parseInvitation(new TextDecoder(encodingOf(bytes)).decode(bytes));
		const dataDir = own["data-dir"];
		makeFolder(dataDir);
		const keyFile = resolve(dataDir, "invitation.key");
		writeAtomicallySync(keyFile, invitation.key, { mode: 0o600 });
		const given = [...gatherOptions(NODE_OPTIONS, argv, process.env)].map(([name, { text }]) => [name, text] as const);
		const { from, to, peers, facts } = invitation;
		const invited = { from, to: to ?? undefined, peers, "network-key": keyFile, ...networkOptions(invitation, own) };
		const config = readConfig(NODE_OPTIONS, { ...invited, ...Object.fromEntries(given) }, {});
		checkNode(config);
		if (argv.service) {
			const copy = resolve(dataDir, "invitation.txt");
			writeAtomicallySync(copy, formatInvitation(invitation), { mode: 0o600 });
			return installService(["join", copy, ...given.map(([name, text]) => `--${name}=${text}`)]);
		}
		if (facts.length > 0) {
			const store = new KnownStore(dataDir);
			await store.add("invitation", Math.floor(Date.now() / 1_000), facts).finally(() => store.close());
		}
		return run(config);
	},
});

/** An invitation with peers and no bootstrap node is for a LAN, and uses no DHT. */
function networkOptions({ network, peers, bootstrap }: Invitation, own: NodeConfig): Record<string, unknown> {
	const isLocal = peers.every((peer) => isLoopback(parseAddress(peer)!.host));
	const tcp = isLocal
		? {}
		: { host: "0.0.0.0", advertise: formatAddress({ host: reachableAddress(), port: own.port }) };
	if (bootstrap.length > 0) return { ...tcp, join: network, "dht-bootstrap": bootstrap };
	if (peers.length === 0) return { join: network };
	// Without a DHT the default id is the port, which all members share. The node's folder keeps ours.
	const [storedId] = readdirSync(own["data-dir"]).flatMap((name) => /^node-(\d{12})$/.exec(name)?.[1] ?? []);
	return { ...tcp, id: storedId ?? randomInt(1e11, 1e12) };
}
