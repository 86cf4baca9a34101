// The rules that a student's `respond` file has to follow, and the grade that results from them. check-rules.ts checks
// them. All but one come from the "original exercise", the assignment on which this course is based
// (docs/course/README.md). The last three belong to its hard mode, in which students also write the ping and eviction
// routines.

/** The routines of hard mode, by their names in the original exercise. */
export type Routine = "send_pings_to_everyone" | "evict_stale_peers";

export interface Rule {
	readonly id: RuleId;
	readonly text: string;
	/** The level of `gimps-node judge` that covers this rule. */
	readonly level: number;
	/**
	 * The more basic rules. If one of them fails, this rule is checked only if the code does enough to show it
	 * (attribution.ts).
	 */
	readonly buildsOn?: readonly RuleId[];
	/** Set for a bonus rule, which goes beyond the original exercise. */
	readonly isOurs?: true;
	/** The routine that the rule tests. The rule applies only if the student's file defines it. */
	readonly routine?: Routine;
}

type OriginalId = "alive" | "pong" | "accept" | "learn" | "forward" | "ttl" | "copy" | "duplicate";
export type RuleId = OriginalId | "not-back" | "ping" | "evict" | "keep";

/** The rules for `respond`. */
export const RULES: readonly Rule[] = [
	{ id: "alive", text: "The sender of any message is marked as alive.", level: 3 },
	{ id: "pong", text: "A PING is answered with a PONG.", level: 1 },
	{ id: "accept", text: "A larger prime is accepted, and its finder is credited.", level: 4 },
	{ id: "learn", text: "The finder of a prime becomes a peer.", level: 5 },
	{ id: "forward", text: "A PRIME is forwarded to the other peers.", level: 4 },
	{ id: "ttl", text: "The copy has ttl \u2212 1. Nothing is forwarded at ttl 0.", level: 4, buildsOn: ["forward"] },
	{ id: "copy", text: "Forwarding changes only ttl and msg_forwarder.", level: 4, buildsOn: ["forward"] },
	{
		id: "duplicate",
		text: "A duplicate only shows that its sender is alive.",
		level: 4,
		buildsOn: ["alive", "pong", "forward"],
	},
	{
		id: "not-back",
		text: "No copy goes back to its sender or finder; a finder ignores one that does.",
		level: 4,
		buildsOn: ["forward"],
		isOurs: true,
	},
];

export const HARD_RULES: readonly Rule[] = [
	{ id: "ping", text: "Each peer gets a PING.", level: 3, routine: "send_pings_to_everyone" },
	{ id: "evict", text: "A peer that is silent for over 10 s is evicted.", level: 3, routine: "evict_stale_peers" },
	{ id: "keep", text: "All other peers are kept.", level: 3, buildsOn: ["evict"], routine: "evict_stale_peers" },
];

export const ALL_RULES = [...RULES, ...HARD_RULES];
/** The rules of the original exercise. They form a prefix of ALL_RULES. */
export const REQUIRED_RULES = RULES.filter(({ isOurs }) => isOurs !== true);

export const DONE = `Done: ${REQUIRED_RULES.length} of ${REQUIRED_RULES.length}.`;

/**
 * A rule's status. "waits" means that the rule was not checked, because the code does too little to show it.
 * "absent" means that the file lacks the rule's routine.
 */
export type Status = "holds" | "fails" | "waits" | "absent";
export type Statuses = Readonly<Record<RuleId, Status>>;

/**
 * Returns the failing rule that the student should work on next. The bonus rule is chosen only if no other rule fails.
 */
export function firstFailing(statuses: Statuses): Rule | undefined {
	const failing = ALL_RULES.filter(({ id }) => statuses[id] === "fails");
	return failing.find(({ isOurs }) => isOurs !== true) ?? failing[0];
}

/**
 * Whether all of the original exercise's rules for `respond` pass. This is the only definition of "finished": our own
 * rule and hard mode are a bonus.
 */
export function isFinished(statuses: Statuses): boolean {
	return REQUIRED_RULES.every(({ id }) => statuses[id] === "holds");
}

/** Like isFinished(), but for the `rules` list of a Grade. */
export function isFinishedList(rules: readonly boolean[]): boolean {
	return REQUIRED_RULES.every((_, index) => rules[index] === true);
}

/** How many of the required rules pass, given the `rules` list of a Grade. */
export function countRequired(rules: readonly boolean[]): number {
	return rules.slice(0, REQUIRED_RULES.length).filter(Boolean).length;
}

/** A student's progress, as shown to the teacher of a class. */
export interface Grade {
	/** The equivalent level of `gimps-node judge`: one below the lowest level with a failing required rule. */
	readonly level: number;
	/** Whether each applicable rule passes, in the order of ALL_RULES. */
	readonly rules: readonly boolean[];
	/** The text of the rule to work on next; "" if all hold. */
	readonly next: string;
}

/**
 * The level of `gimps-node judge` that is credited to a finished function. With the bonus rule, a real node that runs
 * it passes levels 1 to 7.
 */
const TOP_LEVEL = 7;

export function gradeOf(statuses: Statuses): Grade {
	const rules = ALL_RULES.filter(({ id }) => statuses[id] !== "absent");
	const unmet = REQUIRED_RULES.filter(({ id }) => statuses[id] === "fails");
	return {
		level: Math.min(TOP_LEVEL, ...unmet.map(({ level }) => level - 1)),
		rules: rules.map(({ id }) => statuses[id] === "holds"),
		next: firstFailing(statuses)?.text ?? "",
	};
}
