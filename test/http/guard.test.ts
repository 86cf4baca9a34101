// The checks of the Host and Origin headers, which keep other websites from using the API.
import { describe, expect, test } from "vitest";
import { refusal as explainIfRefused } from "../../src/http/http.ts";

interface RequestFields {
	readonly method: string;
	readonly host: string | undefined;
	readonly origin?: string | undefined;
	readonly fetchSite?: string | undefined;
}

const refusal = ({ method, host, origin, fetchSite }: RequestFields, options: Parameters<typeof explainIfRefused>[1]) =>
	explainIfRefused({ method, headers: { host, origin, "sec-fetch-site": fetchSite } }, options);

const loopback = { host: "127.0.0.1", allowedHosts: [] };
const allInterfaces = { host: "0.0.0.0", allowedHosts: ["gimps.example"] };
const get = { method: "GET", origin: undefined, fetchSite: undefined };
const post = { ...get, method: "POST" };

describe("the Host header", () => {
	test.each(["localhost", "localhost:8080", "LOCALHOST:1", "127.0.0.1:8080", "127.8.9.1", "[::1]:8080", "a.localhost"])(
		"%s is accepted by a server on the loopback address",
		(host) => {
			expect(refusal({ ...get, host }, loopback)).toBeNull();
			expect(refusal({ ...post, host }, loopback)).toBeNull();
		},
	);

	test.each([
		"evil.example",
		"localhost.evil.example",
		"192.0.2.1:80",
		"",
		"localhost:8080@evil.example",
		"127.0.0.1.evil.example",
		"[::2]",
	])("%s is refused by a server on the loopback address", (host) => {
		expect(refusal({ ...get, host }, loopback)).toContain("does not accept the host");
		expect(refusal({ ...post, host }, loopback)).toContain("does not accept the host");
	});

	test("must be present", () => {
		expect(refusal({ ...get, host: undefined }, loopback)).not.toBeNull();
	});

	test("of a server that other machines can reach may be any address or a configured name", () => {
		for (const host of ["192.0.2.1:8080", "[2001:db8::1]:8080", "gimps.example", "GIMPS.example:80"]) {
			expect(refusal({ ...get, host }, allInterfaces)).toBeNull();
		}
		expect(refusal({ ...get, host: "lab7:8080" }, allInterfaces)).toMatch(/host "lab7:8080"; .*--http-allow lab7$/);
	});
});

describe("a request that changes the node", () => {
	const host = "localhost:8080";

	test("is accepted from programs, which send neither Origin nor Sec-Fetch-Site", () => {
		expect(refusal({ ...post, host }, loopback)).toBeNull();
	});

	test("is accepted from the node's own page", () => {
		expect(refusal({ ...post, host, origin: "http://localhost:8080", fetchSite: "same-origin" }, loopback)).toBeNull();
	});

	test.each(["http://evil.example", "http://localhost:8081", "http://localhost", "null", "file://", ""])(
		"is refused from %j",
		(origin) => {
			expect(refusal({ ...post, host, origin }, loopback)).toContain("another origin");
		},
	);

	test.each(["cross-site", "same-site", ""])("is refused with Sec-Fetch-Site %j", (fetchSite) => {
		expect(refusal({ ...post, host, fetchSite }, loopback)).toContain("another site");
	});

	test.each([
		["https://gimps.example", "127.0.0.1:8080", "same-origin", true],
		["http://gimps.example:81", "127.0.0.1:8080", undefined, true],
		["https://gimps.example:8443", "gimps.example", "same-origin", true],
		["https://gimps.example:8443", "127.0.0.1:8080", "same-site", false],
		["http://gimps.example:3000", "gimps.example:8080", undefined, false],
		["http://gimps.example.evil.example", "127.0.0.1:8080", undefined, false],
	])("from %s through a proxy that sends the host %s (%s) is accepted: %s", (origin, sent, fetchSite, isAccepted) => {
		expect(refusal({ ...post, host: sent, origin, fetchSite }, allInterfaces) === null).toBe(isAccepted);
	});

	test("is checked for other methods than POST, too", () => {
		expect(
			refusal({ method: "DELETE", host, origin: "http://evil.example", fetchSite: undefined }, loopback),
		).not.toBeNull();
	});
});
