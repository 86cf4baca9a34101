// A real Slurm with a login host and three compute hosts of two CPUs, in the namespaces of a
// NetworkLab. Its configuration, its key and its user exist only there, and everything ends with this
// process. Jobs of the partition "owner" preempt the others. No cgroups confine the jobs.
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { chmodSync, chownSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../../src/common/attempt.ts";
import { DaemonProcess, ROOT } from "../../helpers/daemon-process.ts";
import { labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { descendants } from "../../helpers/process-tree.ts";

const COMPUTE_HOSTS = ["n1", "n2", "n3"];
const USER_ID = 27_000;

export function slurmSkipReason(): string | undefined {
	const isMissing = (program: string): boolean => spawnSync("sh", ["-c", `command -v ${program}`]).status !== 0;
	const hasSlurm = !["slurmctld", "slurmd", "sbatch", "munged"].some(isMissing);
	return labSkipReason() ?? (hasSlurm ? undefined : "install the packages slurmctld, slurmd, slurm-client and munge");
}

export class SlurmCluster {
	/** The user's home folder, which all hosts share. */
	readonly home: string;
	readonly #folder: string;
	readonly #lab: NetworkLab;
	readonly #daemons = new Map<string, DaemonProcess>();

	/** The folder must be empty. */
	static async start(folder: string): Promise<SlurmCluster> {
		const cluster = new SlurmCluster(folder, await NetworkLab.open(["login", ...COMPUTE_HOSTS], join(folder, "hosts")));
		cluster.#install();

		const munge = `--key-file=${folder}/munge.key --seed-file=/run/munge/seed --log-file=/run/munge/log`;
		cluster.#startDaemon("login", `munged --force ${munge}; slurmctld -D`);
		for (const host of COMPUTE_HOSTS) cluster.boot(host);

		const idleHosts = "sinfo --noheader --partition=owner --states=idle --responding --format=%D";
		await cluster.run(`timeout 100 sh -c 'until [ "$(${idleHosts})" = 3 ]; do sleep 1; done'`);
		return cluster;
	}

	private constructor(folder: string, lab: NetworkLab) {
		this.#folder = folder;
		this.#lab = lab;
		this.home = join(folder, "home");
	}

	/** Starts a shell command on the login host, as an ordinary user in the home folder. */
	spawn(command: string, userId = USER_ID): DaemonProcess {
		const user = `setpriv --reuid=${userId} --regid=${userId} --clear-groups`;
		const variables = `HOME=${this.home} PATH=${this.#folder}/bin:/usr/bin:/bin SLURM_CONF=${this.#folder}/slurm.conf`;
		const script = `hostname login; cd ${this.home}; exec ${user} env -i ${variables} bash -c "$0"`;
		const program = [...this.#lab.on("login"), "unshare", "--uts", "sh", "-ec", script] as const;
		return new DaemonProcess([command], { program, tied: false });
	}

	/** Like spawn(). Resolves with the output, and rejects if the command fails. */
	async run(command: string, userId = USER_ID): Promise<string> {
		const started = this.spawn(command, userId);
		const { code } = await started.ended;
		const output = (started.stdout + started.stderr).trim();
		if (code !== 0) throw new Error(`${command} exits with ${code}: ${output}`);
		return output;
	}

	/** Like a power cut: the host's connections fall silent, and its processes get no signal. */
	async crash(host: string): Promise<void> {
		this.#lab.cut(host);
		const daemon = this.#daemons.get(host)!;
		process.kill(descendants(daemon.pid)[0]!, "SIGKILL");
		await daemon.ended;
	}

	/** The host falls silent too, but its processes stay, and keep their locks. crash() ends that. */
	hang(host: string): void {
		this.#lab.cut(host);
		const [, ...pids] = descendants(this.#daemons.get(host)!.pid);
		for (const pid of pids) attempt(() => process.kill(pid, "SIGSTOP"), true);
	}

	/** Changes a job or a partition, as the administrator. */
	async update(settings: string): Promise<void> {
		await this.run(`scontrol update ${settings}`, 0);
	}

	boot(host: string): void {
		this.#lab.heal(host);
		this.#startDaemon(host, `until [ -S /run/munge/munge.socket.2 ]; do sleep 0.2; done; slurmd -b -D`);
	}

	close(): Promise<void> {
		return this.#lab.close();
	}

	#startDaemon(host: string, command: string): void {
		const namespaces = ["--uts", "--pid", "--fork", "--kill-child", "--mount-proc"];
		const script = `hostname ${host}; { ${command}; } >>${this.#folder}/${host}.log 2>&1 & wait`;
		const program = [...this.#lab.on(host), "unshare", ...namespaces, "bash", "-ec", script] as const;
		const env = { SLURM_CONF: join(this.#folder, "slurm.conf") };
		this.#daemons.set(host, new DaemonProcess([], { program, env, tied: false }));
	}

	/** The clone and Node are mounted into the folder, because the user may not reach their own paths. */
	#install(): void {
		const folder = this.#folder;
		chmodSync(folder, 0o755);
		for (const name of ["home", "bin", "gimps-node", "state"]) mkdirSync(join(folder, name));
		chownSync(this.home, USER_ID, USER_ID);
		writeFileSync(join(folder, "munge.key"), randomBytes(128), { mode: 0o600 });
		writeFileSync(join(folder, "slurm.conf"), configuration(folder));

		// Otherwise slurmd looks for the machine's cgroups, which the lab does not mount.
		writeFileSync(join(folder, "cgroup.conf"), "CgroupPlugin=cgroup/v1\n");
		writeFileSync(join(folder, "bin/node"), "");
		symlinkSync("../gimps-node/bin/gimps-node.js", join(folder, "bin/gimps-node"));

		const accounts = {
			passwd: `hunter:x:${USER_ID}:${USER_ID}::${this.home}:/bin/bash`,
			group: `hunter:x:${USER_ID}:`,
		};
		for (const [name, line] of Object.entries(accounts)) {
			writeFileSync(join(folder, name), `${readFileSync(`/etc/${name}`, "utf8")}${line}\n`);
			this.#lab.run(`mount --bind ${folder}/${name} /etc/${name}`);
		}

		this.#lab.run(`mkdir /run/munge ${COMPUTE_HOSTS.map((host) => `/run/slurmd-${host}`).join(" ")}
			mount --bind ${process.execPath} ${folder}/bin/node
			mount --bind ${ROOT} ${folder}/gimps-node`);
	}
}

/** The short times let Slurm notice a dead host, and start a requeued job, within half a minute. */
function configuration(folder: string): string {
	return `ClusterName=lab
SlurmctldHost=login
SlurmUser=root
StateSaveLocation=${folder}/state
SlurmdSpoolDir=/run/slurmd-%n
SlurmctldPidFile=/run/slurmctld.pid
SlurmdPidFile=/run/slurmd-%n.pid
AuthInfo=cred_expire=10
SlurmdTimeout=30
SchedulerParameters=sched_interval=3,batch_sched_delay=0
ReturnToService=2
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
MailProg=/bin/true
PropagateResourceLimits=NONE
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SlurmdParameters=config_overrides
PreemptType=preempt/partition_prio
PreemptMode=REQUEUE
NodeName=${COMPUTE_HOSTS.join(",")} CPUs=2 RealMemory=4096
PartitionName=idle Nodes=ALL Default=YES PriorityTier=1 GraceTime=10
PartitionName=owner Nodes=ALL PriorityTier=2 PreemptMode=OFF
`;
}
