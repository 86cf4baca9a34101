// A DHT that consists only of the package hyperdht, like the public one, and so has no relays.
// Arguments: its host and port.
import HyperDHT from "hyperdht";

const [host = "", port = "49737"] = process.argv.slice(2);
const bootstrap = [{ host, port: Number(port) }];
for (let index = 0; index < 20; index++) {
	const node = HyperDHT.bootstrapper(Number(port) + index, host, {
		host: "0.0.0.0",
		bootstrap: index === 0 ? [] : bootstrap,
	});
	await node.fullyBootstrapped();
}
process.stderr.write("DHT bootstrap node on\n");
