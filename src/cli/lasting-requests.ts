// Delivers pause, resume and leave to the nodes and jobs of a folder. Running ones get it directly. A job that is
// queued in Slurm or unreachable gets a marker file, which it reads when it next starts. `resume` and `leave --undo`
// also delete the marker file of a stopped node.
import { type Answer, refuse, type Request, say } from "../control/channel.ts";
import { hasMarker, type Marker, pauseLines, setMarker } from "../control/markers.ts";
import { describeWhereabouts, findUnstartedJobs, isRunning, type Occupant } from "../control/occupants.ts";
import { type Job, lastJobIn, storeJob } from "../control/slurm-queue.ts";
import { formatTime } from "../status/describe/overview-parts.ts";
import { ask, labelled, type Selection } from "./local-nodes.ts";

type LastingRequest = Extract<Request, { readonly command: "pause" | "resume" | "leave" }>;

interface MarkerChange {
	readonly marker: Marker;
	readonly isSet: boolean;
	/** What the job will do. Completes the sentence "the next time it starts, it ...". */
	readonly effect: string;
}

const MARKER_CHANGES = {
	pause: { marker: "paused", isSet: true, effect: "is paused until gimps-node resume" },
	resume: { marker: "paused", isSet: false, effect: "continues" },
	leave: { marker: "leaving", isSet: true, effect: "finishes its tests in progress and exits" },
	stay: { marker: "leaving", isSet: false, effect: "accepts new tests" },
} as const satisfies Record<string, MarkerChange>;

/**
 * Sends pause, resume or leave to the selected nodes and jobs, and returns one answer each. For pause and resume,
 * the caller handles a `gimps-node work` in the top-level folder.
 */
export async function deliver(
	selection: Selection,
	request: LastingRequest,
	{ includesWork = false } = {},
): Promise<Answer[]> {
	const { chosen } = selection;
	const change: MarkerChange = MARKER_CHANGES[request.command === "leave" && request.undo ? "stay" : request.command];
	const unstarted = change.isSet ? await chooseUnstarted(selection) : [];
	const recipients = [...chosen, ...unstarted]
		.filter(({ kind, number }) => kind === "node" || (includesWork && (number !== null || request.command === "leave")))
		.filter((occupant) => isAffected(occupant, change));
	return Promise.all(
		recipients.map(async (occupant) => {
			const needsName = recipients.length > 1 || !isRunning(occupant);
			const answer = await deliverTo(occupant, request, change);
			return labelled(withHostNote(answer, occupant), needsName ? occupant.name : undefined);
		}),
	);
}

/**
 * Says that a command has reached another machine. That is how a login host controls a node, but with a shared home
 * folder the user may have meant this machine. A Slurm job is expected to run elsewhere.
 */
function withHostNote(answer: Answer, { state, host, job, kind }: Occupant): Answer {
	if (state !== "elsewhere" || kind !== "node" || job !== undefined || answer.isRefused === true) return answer;
	const note = `note: this node runs on ${host}, not on this machine; both use the same data folder`;
	return { ...answer, lines: [...answer.lines, note] };
}

/** The selected Slurm jobs that have not started yet. Warns about each job array that cannot be reached. */
async function chooseUnstarted(selection: Selection): Promise<Occupant[]> {
	const { node, occupants } = selection;
	const isChosen = ({ index }: Job): boolean => node === null || index === String(node);
	const { unstarted, unplaced } = await findUnstartedJobs(selection, occupants);
	for (const id of new Set(unplaced.filter(isChosen).map((job) => job.id))) {
		process.stderr.write(
			`warning: this does not apply to jobs in Slurm array ${id} that have no folder here: rerun it once one has started\n`,
		);
	}
	return unstarted.filter(({ job }) => isChosen(job!));
}

/**
 * Whether a pause, resume or leave request applies to this node or job. The marker of a stopped one is cleared too, or
 * it would idle at its next start.
 */
function isAffected({ state, mayBeQueued, folder }: Occupant, { marker, isSet }: MarkerChange): boolean {
	if (state !== "stopped" || mayBeQueued) return true;
	return !isSet && hasMarker(folder, marker);
}

async function deliverTo(occupant: Occupant, request: LastingRequest, change: MarkerChange): Promise<Answer> {
	const { folder, job, kind } = occupant;
	let situation = describeWhereabouts(occupant);
	if (isRunning(occupant)) {
		const answer = await ask(folder, request, `the ${kind} in ${folder}`);
		if (answer.isUnreached !== true || job === undefined) return answer;
		situation = answer.lines.join("; ");
	}

	const forMs = "forMs" in request ? request.forMs : undefined;
	const refusal = setMarker(folder, change.marker, change.isSet, pauseLines(forMs));
	if (refusal !== undefined) return refuse(`${situation}; ${refusal}`);

	if (job !== undefined && lastJobIn(folder) === undefined) storeJob(folder, job);
	const effect = forMs === undefined ? change.effect : `is paused until ${formatTime((Date.now() + forMs) / 1_000)}`;
	return say(`${situation}; the next time it starts, it ${effect}`);
}
