// When a node concludes that other machines cannot use its address, and when that would be false.
import { expect, it } from "vitest";
import { AdvertisedAddress } from "../../../src/daemon/peers/advertised-address.ts";

const OWN = "172.17.0.2:5001";
/** An address for documentation, so in no subnet of this machine. */
const LINK = { link: 1, direction: "dialled", address: "", host: "203.0.113.7", loopback: false } as const;

function observe({ isBridged = false, ...config }) {
	const hints: string[] = [];
	const address = new AdvertisedAddress(
		{ lan: true, followsOwnAddress: true, advertise: OWN, ...config },
		{ isBridged, onProblem: (hint) => hints.push(hint) },
	);
	return { address, hints };
}

it("warns while a peer advertises the same address, and logs that once", () => {
	const { address, hints } = observe({});
	for (const link of [1, 2]) address.onPeerAddress({ ...LINK, link }, OWN);
	expect(hints).toEqual([expect.stringMatching(/same address, 172.17.0.2:5001; pass --advertise/)]);

	address.onClosed(1);
	expect(address.problem).toBe(hints[0]);

	address.onPeerAddress({ ...LINK, link: 2 }, "lab2:5001");
	expect(address.problem).toBeUndefined();
});

it("warns in a container that has a peer outside its subnet", () => {
	const { address } = observe({ isBridged: true });
	address.onPeerAddress(LINK, "lab2:5001");

	expect(address.problem).toContain("internal to its container");
});

it.for([
	["a machine with a peer in another subnet", {}, {}, "lab2:5001"],
	["a container with --advertise", { isBridged: true, followsOwnAddress: false }, {}, "lab2:5001"],
	["a container with a peer in its subnet", { isBridged: true }, { host: "127.0.0.9" }, "lab2:5001"],
	["members in two homes", { isBridged: true, lan: false }, {}, OWN],
	["a peer from the DHT", { isBridged: true }, { swarmKey: "key" }, OWN],
	["a browser", { isBridged: true }, { isVisitor: true }, OWN],
] as const)("does not warn for %s", ([, config, link, advertised]) => {
	const { address, hints } = observe(config);
	address.onPeerAddress({ ...LINK, ...link }, advertised);

	expect([address.problem, ...hints]).toEqual([undefined]);
});
