// A DHT that consists only of the package hyperdht, like the public one, and so has no relays.
// Argument: its host, which must be in a virtual network.
import HyperDHT from "hyperdht";

const BOOTSTRAP_PORT = 49_737;
/** Below the ephemeral ports, of which each node takes one before the next node starts. */
const OTHER_PORTS = Array.from({ length: 19 }, (_, index) => 20_000 + index);

const [host = ""] = process.argv.slice(2);
for (const port of [BOOTSTRAP_PORT, ...OTHER_PORTS]) {
	const bootstrap = port === BOOTSTRAP_PORT ? [] : [{ host, port: BOOTSTRAP_PORT }];
	await HyperDHT.bootstrapper(port, host, { host: "0.0.0.0", bootstrap }).fullyBootstrapped();
}
process.stderr.write("DHT bootstrap node on\n");
