// Tests the manifest for Kubernetes without Kubernetes: runs the command and the probes of its
// container on hosts of a virtual network, as its user, with its volumes and nothing else writable.
import { chmodSync, chownSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { readImage } from "../../helpers/compose-file.ts";
import { type DaemonProcess, ROOT } from "../../helpers/daemon-process.ts";
import { labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { descendants } from "../../helpers/process-tree.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const manifest = readFileSync(`${ROOT}docs/clusters/hunt.yaml`, "utf8");
// Kubernetes reads YAML 1.1, in which 0440 is an octal number.
const [service, statefulSet, policy] = parseAllDocuments(manifest, { version: "1.1" }).map((part) => part.toJS());
const pod = statefulSet.spec.template.spec;
const [container] = pod.containers;
const portNamed = (name: string): number =>
	container.ports.find((port: { name: string }) => port.name === name).containerPort;

const bed = new TestBed();
let lab: NetworkLab | undefined;
afterAll(async () => {
	await lab?.close();
	await bed.close();
});

test("the service and the policy select the pods, and open only the port for peers", () => {
	const { labels } = statefulSet.spec.template.metadata;
	expect(service.spec.selector).toEqual(labels);
	expect(policy.spec.podSelector.matchLabels).toEqual(labels);
	expect(service.metadata.name).toBe(statefulSet.spec.serviceName);
	expect(service.spec.ports).toMatchObject([{ port: portNamed("peers") }]);
	expect(policy.spec.ingress).toEqual([{ ports: [{ port: portNamed("peers") }] }]);
});

test("its pods meet, pass their probes, share a range, keep their keys, and do not rejoin after leave", async ({
	skip,
}) => {
	const reason = labSkipReason();
	skip(reason !== undefined, reason);
	const folder = bed.folder();
	const names = [0, 1].map((ordinal) => `${statefulSet.metadata.name}-${ordinal}`);
	const hosts = names.map((name) => `${name}.${service.metadata.name}`);
	const network = (lab = await NetworkLab.open(hosts, join(folder, "hosts")));

	const [, peers] = /gimps-node invite .*--peers (\S+)/.exec(sectionOfManual())!;
	const secret = join(folder, "club");
	mkdirSync(secret);
	const invitation = join(secret, "club.txt");
	await bed.run(["invite", invitation, "--from", "9600", "--to", "9700", "--peers", peers!], { cwd: folder }).ended;
	chownSync(invitation, 0, pod.securityContext.fsGroup);
	chmodSync(invitation, pod.volumes[0].secret.defaultMode);

	const start = (index: number): Promise<DaemonProcess> => startPod(network.on(hosts[index]!), names[index]!, folder);
	const pods = await Promise.all([start(0), start(1)]);
	for (const [index, started] of pods.entries()) {
		await started.logged("peer joined");
		await started.logged("range settled");
		for (const { httpGet } of [container.startupProbe, container.readinessProbe, container.livenessProbe]) {
			// A kubelet asks from outside the pod, by its address.
			const url = `http://10.77.0.${index + 1}:${portNamed(httpGet.port)}${httpGet.path}`;
			const script = `fetch("${url}").then(({ status }) => console.log(status))`;
			const probe = bed.run([process.execPath, "-e", script], { program: network.on(hosts[1 - index]!), tied: false });
			await probe.ended;
			expect(probe.stdout.trim()).toBe("200");
		}
		expect(started.log.filter(({ level }) => level === "warn" || level === "error")).toEqual([]);
	}

	const { key, node_name: name } = await pods[1].logged("listening");
	expect(name).toBe(names[1]);
	await bed.run(["leave", "--data-dir", join(folder, `data-${names[1]}`)]).ended;
	await pods[1].logged("node left");
	process.kill(descendants(pods[1].pid)[0]!, "SIGTERM");
	expect((await pods[1].ended).code).toBe(0);
	const restarted = await start(1);
	await restarted.logged("listening", { key, node_name: name });
	await restarted.logged("node left");
});

function sectionOfManual(): string {
	return readFileSync(`${ROOT}docs/hunting/kubernetes.md`, "utf8");
}

/** This clone stands in for the image, in a read-only root folder with the system's libraries. */
function startPod(onHost: readonly [string, ...string[]], name: string, folder: string): Promise<DaemonProcess> {
	const { runAsUser, runAsGroup, fsGroup } = pod.securityContext;
	const root = join(folder, `root-${name}`);
	const bind = (source: string, target: string): string =>
		`mkdir -p ${root}${target}; mount --rbind ${source} ${root}${target}`;
	const volumes = container.volumeMounts.map((mount: { name: string; mountPath: string }) => {
		if (mount.name === "club") return bind(join(folder, "club"), mount.mountPath);

		const volume = join(folder, `${mount.name}-${name}`);
		mkdirSync(volume, { recursive: true });
		chownSync(volume, 0, fsGroup);
		chmodSync(volume, 0o2775);
		return bind(volume, mount.mountPath);
	});

	const system = ["/usr", "/lib", "/lib64", "/etc", "/dev", "/proc", "/sys"].map(
		(path) => `if [ -d ${path} ]; then ${bind(path, path)}; fi`,
	);
	const script = [
		`hostname ${name}; mkdir -p ${root}; mount -t tmpfs -o mode=755 image ${root}`,
		...system,
		...volumes,
		bind(ROOT, "/app"),
		`touch ${root}/node; mount --bind ${process.execPath} ${root}/node; mount -o remount,ro ${root}`,
		`exec chroot --userspec=${runAsUser}:${runAsGroup} ${root} /usr/bin/env -C /data /node /app/bin/gimps-node.js "$@"`,
	].join("\n");
	const args = container.args.map((word: string) => word.replace(`$(${container.env[0].name})`, name));
	const program = [...onHost, "unshare", "--mount", "--uts", "sh", "-ec", script, "pod"] as const;
	return bed.run(args, { program, env: { ...readImage().environment, TMPDIR: "/tmp" }, tied: false }).listening();
}
