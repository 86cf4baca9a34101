// The progress of a class: the rule at which most students are stuck, and a row of ticks for each.
// A student in a browser has a tick for each rule on their page, and a program one for each level
// of the judge.
import { formatInt, plural, timeSince, truncate } from "../common/format.ts";
import { classes } from "../common/ui.tsx";
import type { ShownStudent } from "../model/network.ts";

/** The levels that the judge tests in a class. */
const LEVELS = 7;
/** The list gets another column when it would have more rows than this, up to MAX_COLUMNS. */
const USUAL_ROWS = 15;
const MIN_COLUMNS = 2;
const MAX_COLUMNS = 5;
const RANKED_STUDENTS = 5;

export function ClassProgress({ students }: { readonly students: readonly ShownStudent[] }) {
	const stuck = mostStuck(students);
	const columns = Math.min(MAX_COLUMNS, Math.max(MIN_COLUMNS, Math.ceil(students.length / USUAL_ROWS)));
	const byName = students.toSorted((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }));
	const troubled = students.filter(({ condition }) => condition === "ended" || condition === "flooding");
	return (
		<section class="progress" aria-label="Progress">
			<Summary students={students} stuck={stuck} />
			<Ranking students={students} />
			<ul
				class="students"
				style={{ "--columns": columns, "--rows": Math.max(1, Math.ceil(students.length / columns)) }}
			>
				{byName.map((student) => (
					<StudentRow key={student.id} student={student} isStuck={stuck.includes(student)} />
				))}
			</ul>
			{students.some(({ rules, level }) => rules.length === 0 && level > 0) && (
				<p class="small">Round ticks are the levels of the judge, for students with a program of their own.</p>
			)}
			<ul class="troubles small">
				{troubled
					.toSorted((a, b) => b.since - a.since)
					.map((student) => (
						<li key={student.id}>
							<b class="bad">{student.name}</b> {describeProgress(student)}
						</li>
					))}
			</ul>
		</section>
	);
}

/**
 * Returns the largest group of students who are working on the same rule. Those who have left do
 * not count.
 */
function mostStuck(students: readonly ShownStudent[]): readonly ShownStudent[] {
	const working = students.filter(({ condition, next }) => condition === "judged" && next !== "");
	const groups = [...Map.groupBy(working, ({ next }) => next).values()];
	return groups.toSorted((a, b) => b.length - a.length)[0] ?? [];
}

function Summary({
	students,
	stuck,
}: {
	readonly students: readonly ShownStudent[];
	readonly stuck: readonly ShownStudent[];
}) {
	const finished = students.filter((student) => ticksOf(student).every(Boolean)).length;
	const [example] = stuck;
	if (example === undefined) {
		const text =
			finished === 0 ? "Nobody has a result yet." : `${finished} of ${plural(students.length, "student")} finished.`;
		return <h2 class="stuck">{students.length === 0 ? "Waiting for the first student." : text}</h2>;
	}
	const step = `${example.rules.length > 0 ? "rule" : "level"} ${ticksOf(example).indexOf(false) + 1}`;
	return (
		<h2 class="stuck">
			<span class="count">
				<b>{`${stuck.length} of ${students.length} ${stuck.length === 1 ? "is" : "are"} stuck at ${step}`}</b>
				{finished > 0 && <span>{`${finished} finished`}</span>}
			</span>
			{example.next}
		</h2>
	);
}

/** The best scores in the challenge. */
function Ranking({ students }: { readonly students: readonly ShownStudent[] }) {
	const ranked = students.filter(({ score }) => score > 0).sort((a, b) => a.score - b.score);
	if (ranked.length === 0) return null;
	const entries = ranked
		.slice(0, RANKED_STUDENTS)
		.map(({ name, score }) => `${truncate(name, 12)}: ${formatInt(score)}`);
	return (
		<p class="ranking">
			<b>Challenge, fewest messages.</b> {entries.join(" \u00b7 ")}
		</p>
	);
}

function ticksOf({ rules, level }: ShownStudent): readonly boolean[] {
	return rules.length > 0 ? rules : Array.from({ length: LEVELS }, (_, index) => index < level);
}

/** `isStuck`: the student belongs to the largest group, whose rule is marked. */
function StudentRow({ student, isStuck }: { readonly student: ShownStudent; readonly isStuck: boolean }) {
	const { id, name, condition, rules } = student;
	const ticks = ticksOf(student);
	const passed = `${ticks.filter(Boolean).length} of ${ticks.length} ${rules.length > 0 ? "rules" : "levels"}`;
	const description = `${passed}; ${describeProgress(student)}`;
	const current = isStuck ? ticks.indexOf(false) : -1;
	return (
		<li class={condition} title={`${name}, node ${id}: ${description}`}>
			<span class={classes("ticks", rules.length === 0 && "levels")} role="img" aria-label={description}>
				{ticks.map((holds, index) => (
					<i key={index} class={classes(holds && "holds", index === current && "current")} />
				))}
			</span>
			<span class="name">{name}</span>
		</li>
	);
}

/**
 * Says what the student's node is doing or which rule it has to pass next, and since when. `since`
 * is 0 if that time is unknown.
 */
function describeProgress({ condition, since, next, last_words: lastOutput }: ShownStudent): string {
	const elapsed = timeSince(since);
	switch (condition) {
		case "starting":
			return `starting, but not yet listening on its port (for ${elapsed})`;
		case "listening":
			return "running gimps-node";
		case "judging":
			return `being judged (for ${elapsed})`;
		case "flooding":
			return `is throttled for sending too many messages (for ${elapsed})`;
		case "ended": {
			// Skips lines such as ^^^^, with which Python points to an error.
			const lines = lastOutput.split("\n").filter((line) => /\w/.test(line));
			return `stopped ${since === 0 ? "earlier" : `${elapsed} ago`}: ${lines.slice(-2).join(" ")}`;
		}
		case "away":
			return since === 0 ? "has not come back yet" : `left ${elapsed} ago`;
		default:
			return next === "" ? "finished" : `next: ${next} (for ${elapsed})`;
	}
}
