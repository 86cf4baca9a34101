// Events that the seeds do not draw, because they end the program, or need other commands or nodes.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, cpSync, existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { afterAll, describe, test } from "vitest";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { CLI } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { suspend } from "../helpers/process-tree.ts";
import { SharedDisk, sharedDiskSkipReason } from "../helpers/shared-disk.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";
import { openTerminal } from "./outputs.ts";
import { eventsSkipReason } from "./run-seed.ts";
import { skipFor } from "../helpers/skip.ts";

const skipReason = eventsSkipReason() ?? sharedDiskSkipReason();

const bed = new TestBed();
afterAll(() => bed.close());

describe.concurrent("rare events", skipFor(skipReason), () => {
	test("a node whose folder is deleted says how long it waits, and then ends with 1", async ({ expect }) => {
		const dataDir = bed.folder();
		const node = await bed.node(["--data-dir", dataDir]);
		await node.logged("node started");

		// A node that saw only its database gone would end at once.
		const wake = await suspend(node.pid);
		rmSync(dataDir, { recursive: true });
		wake();
		expect(await node.ended).toMatchObject({ code: 1 });
		expect((await node.logged("folder out of reach"))["seconds_to_go"]).toBeGreaterThan(0);
		expect(node.stderr).toContain("was deleted");
		expect(existsSync(dataDir)).toBe(false);
	});

	test("a node opens its files again when its share was mounted again", async ({ expect, onTestFinished }) => {
		const [dataDir, empty] = [bed.folder(), bed.folder()];
		const disk = new SharedDisk(dataDir);
		onTestFinished(() => disk.close());

		const host = await disk.host("n1");
		const onHost = (script: string): void => {
			execFileSync("nsenter", ["--target", host.program![2]!, "--mount", "--pid", "sh", "-ec", script], {
				stdio: "ignore",
			});
		};

		const node = bed.run(["--data-dir", dataDir, "--workers", "0"], host);
		const { key } = await node.logged("listening");
		await node.logged("node started");
		onHost(`mount --bind ${empty} ${dataDir}`);
		await node.logged("folder out of reach");

		const wake = await suspend(node.pid);
		onHost(`umount --lazy ${dataDir}; umount --lazy ${dataDir}; bindfs ${dataDir} ${dataDir}`);
		wake();

		const keys = (): unknown[] => node.log.filter(({ msg }) => msg === "listening").map((line) => line["key"]);
		await expect.poll(keys).toEqual([key, key]);
		expect(await node.end("SIGTERM")).toMatchObject({ code: 0 });
	});

	test.for(["closes", "opens"])(
		"a node waits for a disk that goes away again while it %s its files",
		async (step, { expect }) => {
			const [link, first, second] = [join(bed.folder(), "disk"), bed.folder(), temporaryFolder("/dev/shm/gimps-node-")];
			symlinkSync(first, link);

			const node = await bed.node(["--data-dir", link]);
			const { key } = await node.logged("listening");
			await node.logged("node started");

			// This peer sees when the node begins to stop, and delays the end of that.
			const peer = connect({ host: "127.0.0.1", port: node.port, allowHalfOpen: true }).resume();
			peer.write('{"msg_type":"PING","msg_id":1,"msg_forwarder":70001,"msg_originator":70001,"ttl":0,"data":null}\n');
			await once(peer, "data");
			const wake = await suspend(node.pid);

			cpSync(first, second, { recursive: true });
			rmSync(link);
			symlinkSync(second, link);
			wake();
			await once(peer, "end");
			if (step === "closes") rmSync(link);

			// The files are reopened right after this log line, so polling the log would be too slow.
			const onOutput = (chunk: Buffer): void => {
				if (step === "opens" && String(chunk).includes("node stopped")) rmSync(link, { force: true });
			};

			node.child.stdout!.on("data", onOutput);
			peer.destroy();

			const stopped = await node.logged("node stopped");
			node.child.stdout!.off("data", onOutput);

			const hasLogged = (text: string): boolean =>
				node.log.slice(node.log.indexOf(stopped)).some(({ msg }) => msg === text);
			await until("the node misses its folder", () => existsSync(link) || hasLogged("folder out of reach"));
			expect(existsSync(link)).toBe(false);

			symlinkSync(second, link);
			await until("the node has its folder again", () => node.hasEnded || hasLogged("folder back"));

			const keys = (): unknown[] => node.log.filter(({ msg }) => msg === "listening").map((line) => line["key"]);
			await expect.poll(keys).toEqual([key, key]);
			expect(await node.end("SIGTERM")).toMatchObject({ code: 0 });
		},
	);

	test("a node dials all addresses of a name, whose nodes do not know each other", async ({ expect }) => {
		const [hosts, port] = [join(bed.folder(), "hosts"), await freePorts()];
		writeFileSync(hosts, "127.0.0.2 seeds\n127.0.0.3 seeds\n");
		for (const last of [2, 3]) await bed.node(`--host 127.0.0.${last} --port ${port} --id 7000${last}`.split(" "));

		const withHosts = `mount --bind ${hosts} /etc/hosts; RESOLV_MULTI=on exec "$@"`;
		const node = await bed.node(["--peers", `seeds:${port}`], {
			program: ["unshare", "--mount", "sh", "-ec", withHosts, "-", process.execPath, CLI],
		});
		const peers = async () => new Set((await node.state()).links.map(({ peer }) => peer));
		await expect.poll(peers).toEqual(new Set([70_002, 70_003]));
	});

	test.for(["hold", "hangUp"] as const)(
		"a cluster outlives its terminal: %s",
		async (how, { expect, onTestFinished }) => {
			const [terminal, dataDir, port] = [await openTerminal(), bed.folder(), await freePorts(2)];
			const line = `cluster --nodes 1 --workers 0 --base-port ${port} --http ${port + 1} --data-dir ${dataDir}`;
			const cluster = spawn(process.execPath, [CLI, ...line.split(" ")], {
				stdio: [terminal.descriptor, terminal.descriptor, terminal.descriptor],
				env: { TERM: "xterm" },
			});
			const ended = once(cluster, "exit");
			closeSync(terminal.descriptor);
			onTestFinished(() => {
				cluster.kill("SIGKILL");
				terminal.hangUp();
			});

			const logged = (text: string): Promise<true> =>
				until(text, () => readFileSync(join(dataDir, `node-${port}.log`), "utf8").includes(text));
			await logged("node started");
			terminal[how]();

			for (const [route, text] of Object.entries({ sleep: "node asleep", wake_up: "node awake" })) {
				const url = `http://127.0.0.1:${port + 1}/${port}/${route}`;
				await until("the cluster answers", async () => (await fetch(url, { method: "POST" })).ok);
				await logged(text);
			}

			cluster.kill("SIGTERM");
			expect(await ended).toEqual([0, null]);
		},
	);
});
