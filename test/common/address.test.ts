// Parsing and formatting addresses, and which hosts a node may dial when a peer names them.
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
	formatAddress,
	isLoopback,
	isAllowedFrom,
	networkOf,
	parseAddress,
	parseHost,
	sourceOf,
} from "../../src/common/address.ts";

describe("parseAddress and formatAddress", () => {
	it.each([
		["5001", "127.0.0.1:5001"],
		["node1:5001", "node1:5001"],
		["Node_1.example:65535", "node_1.example:65535"],
		["10.0.0.7:1", "10.0.0.7:1"],
		["[::1]:5001", "[::1]:5001"],
		["[0:0:0:0:0:0:0:1]:5001", "[::1]:5001"],
		["[::FFFF:10.0.0.7]:5001", "10.0.0.7:5001"],
		["[fe80::1%eth0]:5001", "[fe80::1%eth0]:5001"],
		["127.1:5001", "127.0.0.1:5001"],
		["2130706433:5001", "127.0.0.1:5001"],
		["0x7f.1:5001", "127.0.0.1:5001"],
	])("%s is written as %s", (text, formatted) => {
		expect(formatAddress(parseAddress(text)!)).toBe(formatted);
	});

	it.each([
		"",
		"0",
		"65536",
		"node1",
		"node1:",
		":5001",
		"a:0",
		"a:65536",
		"a:+1",
		"a:1e3",
		"a:1\n",
		"::1",
		"::1:5001",
		"[::1]",
		"[]:1",
		"[node1]:1",
		"[10.0.0.7]:1",
		"[::1%]:1",
		"[::1%a b]:1",
		"[[::1]]:1",
		"-a:1",
		"a-:1",
		"a b:1",
		"a%b:1",
		"1.2.3.4.5:1",
		"1.2.3.256:1",
		"[1:2]:1",
		"[::1:1",
		"a:1:2",
		"a@b:1",
		"a/b:1",
	])("%j is not an address", (text) => {
		expect(parseAddress(text)).toBeUndefined();
	});

	it("never throw, and round-trip every valid address", async () => {
		await fc.assert(
			fc.property(
				fc.oneof(
					fc.string(),
					fc.webAuthority(),
					fc.ipV4Extended().map((ip) => `${ip}:5001`),
					fc.ipV6().map((ip) => `[${ip}]:5001`),
					fc.ipV6().map((ip) => `[${ip}%eth0]:5001`),
				),
				(text) => {
					const address = parseAddress(text);
					if (address !== undefined) expect(parseAddress(formatAddress(address))).toEqual(address);
				},
			),
			{ numRuns: 2_000 },
		);
	});
});

describe("the host of an address", () => {
	it.each([
		["::1", "::1"],
		["[::1]", "::1"],
		["::", "::"],
		["::ffff:127.0.0.1", "127.0.0.1"],
		["::ffff:7f00:1", "127.0.0.1"],
		["[::ffff:0:0]", "0.0.0.0"],
		["FE80::1%eth0", "fe80::1%eth0"],
		["[2001:DB8:0:0::7]", "2001:db8::7"],
		["LocalHost", "localhost"],
		["0.0.0.0", "0.0.0.0"],
	])("%s has the canonical form %s", (text, host) => {
		expect(parseHost(text)).toBe(host);
		expect(parseHost(host)).toBe(host);
	});

	it.each(["", "a b", "[node1]", "[::1", "::1]", ":", "1:2", "::ffff:1.2.3.4.5", "%eth0", "a:b"])(
		"%j is not a host",
		(text) => {
			expect(parseHost(text)).toBeUndefined();
		},
	);

	it.each(["127.0.0.1", "127.9.9.9", "::1", "::ffff:127.1.1.1", "localhost", "a.localhost"])(
		"%s is this machine",
		(text) => {
			const host = parseHost(text)!;
			expect(isLoopback(host)).toBe(true);
			expect(isAllowedFrom("loopback", host)).toBe(true);
		},
	);

	it.each([
		"0.0.0.0",
		"224.0.0.1",
		"255.255.255.255",
		"::",
		"ff02::1",
		"::ffff:0.0.0.0",
		"fe80::1",
		"fe80::1%eth0",
		"fd00::1%eth0",
		"::2",
		"64:ff9b::1",
		"2002::1",
	])("%s is not accepted from any peer", (text) => {
		const host = parseHost(text)!;
		expect(isLoopback(host)).toBe(false);
		expect(isAllowedFrom("loopback", host)).toBe(false);
	});

	it.each(["10.0.0.1", "128.0.0.1", "127::1", "node1", "ff02.example", "fe80.example", "2001:db8::1", "notlocalhost"])(
		"%s is another machine",
		(text) => {
			const host = parseHost(text)!;
			expect(isLoopback(host)).toBe(false);
			expect(isAllowedFrom("loopback", host)).toBe(true);
		},
	);

	it.each([
		["192.0.2.1", "192.0.2.1"],
		["2001:DB8::1", "2001:db8:0:0::/64"],
		["2001:db8::1%eth0", "2001:db8:0:0::/64"],
		["::2", "0:0:0:0::/64"],
		["1:2:3:4:5:6:7:8", "1:2:3:4::/64"],
		["1:2:3:4:5::", "1:2:3:4::/64"],
		["fd00::1", "fd00::1"],
		["fe80::1%eth0", "fe80::1%eth0"],
	])("%s is counted as %s", (text, source) => {
		expect(sourceOf(parseHost(text)!)).toBe(source);
	});

	it.each([
		["192.0.2.9", "192.0.2.0/24"],
		["2001:db8:1:2:3::4", "2001:db8:1::/48"],
		["2001:db8::4", "2001:db8:0::/48"],
		["fd00::1", "fd00::1"],
		["node1", "node1"],
	])("%s belongs to the network %s", (text, network) => {
		expect(networkOf(parseHost(text)!)).toBe(network);
	});

	it.each([
		["public", "203.0.113.7", true],
		["public", "node1.example", true],
		["public", "10.1.2.3", false],
		["public", "172.31.0.1", false],
		["public", "172.32.0.1", true],
		["public", "192.168.0.1", false],
		["public", "100.64.0.1", false],
		["public", "169.254.169.254", false],
		["public", "fd00::1", false],
		["public", "127.0.0.1", false],
		["public", "localhost", false],
		["public", "::1", false],
		["public", "2001:db8::1", true],
		["private", "10.1.2.3", true],
		["private", "203.0.113.7", true],
		["private", "127.0.0.1", false],
		["private", "::1", false],
		["private", "169.254.169.254", false],
		["private", "100.100.100.200", false],
		["private", "fd00:ec2::254", false],
		["loopback", "127.0.0.1", true],
		["loopback", "10.1.2.3", true],
		["loopback", "0.0.0.0", false],
		["loopback", "169.254.169.254", false],
		["loopback", "64:ff9b::7f00:1", false],
		["loopback", "2002:7f00:1::", false],
		["loopback", "::7f00:1", false],
	] as const)("a peer with a %s address may name the host %s: %s", (peer, host, isAllowed) => {
		expect(isAllowedFrom(peer, parseHost(host)!)).toBe(isAllowed);
	});
});
