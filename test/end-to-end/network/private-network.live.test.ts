// A private network of real daemons. Nodes with the key find each other. For a node without it, or
// with another key, both ends log the reason.
import { execFileSync } from "node:child_process";
import { statSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { CLI } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { PlainPeer } from "../../helpers/plain-peer.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

function newKey(folder: string, name: string): string {
	const file = join(folder, name);
	execFileSync(process.execPath, [CLI, "key", file], { stdio: "ignore" });
	return file;
}

test("nodes with the key find each other; for others both ends log one line, and their messages are ignored", async () => {
	const folder = bed.folder();
	const [ours, theirs] = [newKey(folder, "ours.key"), newKey(folder, "theirs.key")];
	expect(statSync(ours).mode & 0o777).toBe(0o600);

	const first = await bed.node(["--network-key", ours]);
	const second = await bed.node(["--network-key", ours, "--peers", String(first.port)]);
	const other = await bed.node(["--network-key", theirs, "--peers", String(first.port)]);
	await until(
		"both list each other",
		async () => (await first.peers()).length === 1 && (await second.peers()).length === 1,
	);
	await other.logged("dial failed", { reason: "another network key" });
	await first.logged("not of this network", { host: "127.0.0.1", reason: "another network key" });

	const plain = await PlainPeer.dial(first.port, 7_000);
	plain.send("PING");
	await until("the peer without a key is disconnected", () => plain.isClosed);
	expect(plain.received).toEqual([]);
	expect(await first.peers()).toEqual([second.port]);
	expect(first.log.filter(({ msg }) => msg === "not of this network")).toHaveLength(1);
	expect(other.log.filter(({ msg, level }) => msg === "dial failed" && level === "info")).toHaveLength(1);
});

test.for([
	["http", "HTTP request"],
	["https", "TLS without a key"],
])("an %s request to the peer port is refused without a warning", async ([scheme, reason]) => {
	const node = await bed.node(["--network-key", newKey(bed.folder(), "ours.key"), "--log-level", "debug"]);
	await expect(fetch(`${scheme}://127.0.0.1:${node.port}/`)).rejects.toThrow();
	await node.logged("connection refused", { host: "127.0.0.1", reason });
	expect(node.log.filter(({ level }) => level === "warn")).toEqual([]);
});

test("an invalid key file, and an existing file for a new key, are refused in one line", async () => {
	const folder = bed.folder();
	const file = newKey(folder, "one.key");
	const again = bed.run(["key", file]);
	expect(await again.ended).toMatchObject({ code: 1 });
	expect(again.stderr).toBe(`gimps-node: ${file} already exists: choose another name\n`);

	const missing = bed.run(["run", "--network-key", join(folder, "none.key")]);
	expect(await missing.ended).toMatchObject({ code: 2 });
	expect(missing.stderr).toMatch(
		/^gimps-node: --network-key: must be a file created with gimps-node key \(there is no .*: check the name\), not ".*"; see .*\n$/,
	);
});
