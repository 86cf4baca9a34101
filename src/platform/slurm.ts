// Reads the resources that Slurm has allotted to the job in which this process runs. Many sites do not enforce that
// with cgroups, but Slurm always states it in environment variables.

export interface SlurmJob {
	readonly cores: number;
	/** The job's memory limit; infinity if it has none. */
	readonly memoryBytes: number;
	/** The number of jobs in this job's Slurm array; 1 if it is not part of an array. */
	readonly jobsInArray: number;
}

/** Whether Slurm has started this job before. */
export function isRequeuedJob(): boolean {
	return Number(process.env["SLURM_RESTART_COUNT"]) > 0;
}

/** Returns the job's resources, or undefined outside a job and on an interactive job's login host. */
export function slurmJob(): SlurmJob | undefined {
	const count = (name: string): number | undefined => {
		const value = Number(process.env[`SLURM_${name}`]);
		return value >= 1 ? value : undefined;
	};

	const coresOnHost = count("CPUS_ON_NODE");
	if (coresOnHost === undefined) return undefined;

	const cores = Math.min(coresOnHost, count("CPUS_PER_TASK") ?? coresOnHost);
	const memoryMib = count("MEM_PER_NODE") ?? cores * (count("MEM_PER_CPU") ?? Infinity);
	return { cores, memoryBytes: memoryMib * 2 ** 20, jobsInArray: count("ARRAY_TASK_COUNT") ?? 1 };
}
