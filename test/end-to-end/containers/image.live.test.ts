// What a node meets in the Docker image, without Docker: the image's variables, and a new host name after each upgrade.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { readComposeFile } from "../../helpers/compose-file.ts";
import { CLI } from "../../helpers/daemon-process.ts";
import { labSkipReason } from "../../helpers/network-lab.ts";
import { freePorts } from "../../helpers/ports.ts";
import { skipFor } from "../../helpers/skip.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

test("a node names the variables that override its config file, and no others", async () => {
	const config = join(bed.folder(), "node.json");
	writeFileSync(config, JSON.stringify({ name: "file", links: 3, from: 5, to: 100 }));
	const env = { GIMPS_NODE_NAME: "variable", GIMPS_NODE_LINKS: "3", GIMPS_NODE_FROM: "7" };
	const node = await bed.node(["--config", config, "--from", "11"], { env });

	expect((await node.state()).name).toBe("variable");
	await node.end("SIGTERM");
	expect(node.stderr).toMatch(/^GIMPS_NODE_NAME in the environment overrides "name" in the config file: .*\n$/);
});

test("a node of docker-compose.yml does not rejoin after leave and a restart", async () => {
	const env = {
		GIMPS_NODE_STAY_AFTER_LEAVE: readComposeFile().services["node4"]!.environment!["GIMPS_NODE_STAY_AFTER_LEAVE"],
	};
	const dataDir = bed.folder();
	const args = ["--port", String(await freePorts()), "--data-dir", dataDir];
	const first = await bed.node(args, { env });
	await first.logged("node started");
	await bed.run(["leave", "--data-dir", dataDir]).printed("stays idle");
	await first.logged("node left");
	await first.end("SIGTERM");

	const second = await bed.node(args, { env });
	await second.logged("node started");
	expect((await second.state()).hunt!.is_leaving).toBe(true);
});

test("a member keeps its id and name in a new container", skipFor(labSkipReason()), async () => {
	const cwd = bed.folder();
	const [port, peer] = [await freePorts(), await freePorts()];
	await bed.run(["invite", "club.txt", "--from", "3000000", "--peers", String(peer)], { cwd }).ended;

	const identityOn = async (host: string) => {
		const program = [
			"unshare",
			"--uts",
			"sh",
			"-c",
			`hostname ${host} && exec "$@"`,
			"sh",
			process.execPath,
			CLI,
		] as const;
		const member = bed.run(["join", "club.txt", "--workers", "0", "--port", String(port)], { cwd, program });
		const { node, node_name: name } = await member.logged("listening");
		await member.end("SIGTERM");
		return { node, node_name: name };
	};

	expect(await identityOn("0123456789ab")).toEqual(await identityOn("ba9876543210"));
});
