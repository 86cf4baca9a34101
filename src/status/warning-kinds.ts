// The kinds of warnings that `status` shows, for a node and for `gimps-node work`. Every warning has one, and each kind
// is a label value of a metric. Alert rules depend on these names, so they must never change.

export const NODE_WARNING_KINDS = {
	cloned_folder: "Two nodes run with copies of the same data folder.",
	unstable_link: "The connection to a peer keeps breaking.",
	no_peers: "The node should have peers, but none is connected.",
	not_reachable: "Other machines cannot connect to the address that the node listens on or advertises.",
	storage_failing: "Results cannot be stored, for example because the disk is full.",
	gave_up: "The search has stopped after several wrong results.",
	hung: "A compute process stopped responding within the last three minutes, or cannot be killed.",
	stalled: "Tests are running, but nothing has been computed for half an hour.",
	other_range: "Other nodes search a different range.",
	listed_test: "An imported list already has a result for a running test.",
	proof_disk_full: "A test waits for room for its proof, or a club's relay has no room to collect more proofs.",
	program: "A graphics card or a `--program` is paused or failing, or the CPU cannot keep up with it.",
	test_failed: "A test failed within the last hour.",
	computation_failed: "A compute process died within the last hour.",
	save_failed: "A save failed within the last hour.",
	proof_failed: "A proof could not be stored or checked within the last hour.",
	range_finished: "The node has peers, and has been idle for ten minutes because its range is finished.",
	member_silent: "A member of the club has been silent for a day, without pausing or leaving.",
	alert_failed: "The command of `--on-prime` or `--on-warning` has failed, and is retried.",
} as const;

export const WORK_WARNING_KINDS = {
	save_failed: NODE_WARNING_KINDS.save_failed,
	computation_failed: NODE_WARNING_KINDS.computation_failed,
	assignment_failed: "An assignment failed within the last hour.",
	autoprimenet_failed: "AutoPrimeNet failed within the last hour.",
	hung: NODE_WARNING_KINDS.hung,
	card: "A graphics card is paused after a failure.",
	deleted_line: "The line of a running assignment was deleted.",
	primenet: "The GIMPS server or the account needs attention, or fetching is paused.",
	old_lock: "Another program has locked a file for a long time.",
	alert_failed: NODE_WARNING_KINDS.alert_failed,
	status_unwritable: "The status file cannot be written.",
} as const;

export type NodeWarningKind = keyof typeof NODE_WARNING_KINDS;
export type WorkWarningKind = keyof typeof WORK_WARNING_KINDS;

/** The current warnings of every kind, in the order in which they are shown. */
export type Warnings<Kind extends string> = Readonly<Record<Kind, readonly string[]>>;

export function textsOf(warnings: Warnings<string>): string[] {
	return Object.values(warnings).flat();
}

/** Counts the warnings of each kind. A kind without any is included, so that its time series always exists. */
export function countsOf(warnings: Warnings<string>): Record<string, number> {
	return Object.fromEntries(Object.entries(warnings).map(([kind, texts]) => [kind, texts.length]));
}
