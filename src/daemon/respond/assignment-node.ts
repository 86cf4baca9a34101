// A node's side of `gimps-node cluster --respond` (teaching/assignment.ts). There the student's function is in charge
// of the peers, a file that does not load is no reason to exit, and the cluster is told of each load and each error.

/** The environment variable that `gimps-node cluster --respond` sets for its nodes. */
export const ASSIGNMENT_VARIABLE = "GIMPS_ASSIGNMENT";

/** What a node sends to its cluster. `at` is FILE:LINE, or only FILE if the line is unknown. */
export type RespondReport =
	| { readonly type: "respond"; readonly event: "loaded" }
	| {
			readonly type: "respond";
			readonly event: "load-failed" | "call-failed";
			readonly reason: string;
			readonly at: string;
	  };

export function isAssignmentNode(): boolean {
	return process.env[ASSIGNMENT_VARIABLE] !== undefined;
}

export function reportToCluster(report: RespondReport): void {
	// Without a callback, a channel that has just closed would end the process with EPIPE.
	if (isAssignmentNode() && process.connected) process.send?.(report, () => {});
}
