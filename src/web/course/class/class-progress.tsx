// Shows a class's progress on the teacher's dashboard: the rule on which most students are working, and a row of ticks
// for each student. A student in a browser has a tick for each rule of the exercise. A student who runs their own
// program has one for each level of `gimps-node judge`.
import { useState } from "preact/hooks";
import { isFinishedList, REQUIRED_RULES } from "../../../teaching/exercise/rules.ts";
import { formatInt, plural, timeSince, truncate } from "../../common/format.ts";
import { classes } from "../../common/ui.tsx";
import { useCommands } from "../../model/commands.ts";
import { network, type ShownStudent } from "../../model/network.ts";

/** How many levels of `gimps-node judge` are run in a class. */
const LEVELS = 7;
/** A program that passes this level follows all rules of the original exercise. */
const FINISHED_LEVEL = Math.max(...REQUIRED_RULES.map(({ level }) => level));
/** The list of students gets another column when it would have more rows than this, up to MAX_COLUMNS. */
const USUAL_ROWS = 15;
const MIN_COLUMNS = 2;
const MAX_COLUMNS = 5;
const RANKED_STUDENTS = 5;

export function ClassProgress({ students }: { readonly students: readonly ShownStudent[] }) {
	const group = largestGroup(students);
	const columns = Math.min(MAX_COLUMNS, Math.max(MIN_COLUMNS, Math.ceil(students.length / USUAL_ROWS)));
	const byName = students.toSorted((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }));
	const troubled = students.filter(({ condition }) => condition === "ended" || condition === "flooding");
	const problem = network.cluster?.lesson.save_problem;
	const [mergingId, setMergingId] = useState<number | null>(null);
	const merging = students.find(({ id }) => id === mergingId);
	return (
		<section class="progress" aria-label="Progress">
			<p class="bad" role="alert">
				{problem && `The results are not saved: ${problem}. If the file is open, close it; the class keeps trying.`}
				{merging && ` Point at the row into which to merge ${merging.name}, and click its button.`}
			</p>
			<Summary students={students} group={group} />
			<Ranking students={students} />
			<ul
				class={classes("students", merging !== undefined && "merging")}
				style={{ "--columns": columns, "--rows": Math.max(1, Math.ceil(students.length / columns)) }}
			>
				{byName.map((student) => (
					<StudentRow
						key={student.id}
						student={student}
						isInGroup={group.includes(student)}
						{...{ merging, setMergingId }}
					/>
				))}
			</ul>
			{students.some(({ rules, level }) => rules.length === 0 && level > 0) && (
				<p class="small">Round marks show judge levels, for students who run their own program.</p>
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
 * Returns the largest group of students who are working on the same rule. Students who have left or finished do not
 * count.
 */
function largestGroup(students: readonly ShownStudent[]): readonly ShownStudent[] {
	const working = students.filter((each) => each.condition === "judged" && each.next !== "" && !hasFinished(each));
	const groups = [...Map.groupBy(working, ({ next }) => next).values()];
	return groups.toSorted((a, b) => b.length - a.length)[0] ?? [];
}

function Summary({
	students,
	group,
}: {
	readonly students: readonly ShownStudent[];
	readonly group: readonly ShownStudent[];
}) {
	const finished = students.filter(hasFinished).length;
	const [example] = group;
	if (example === undefined) {
		const text =
			finished === 0 ? "Nobody has a result yet." : `${finished} of ${plural(students.length, "student")} finished.`;
		return <h2 class="stuck">{students.length === 0 ? "Waiting for the first student." : text}</h2>;
	}
	const step = `${example.rules.length > 0 ? "rule" : "level"} ${currentStep(example) + 1}`;
	return (
		<h2 class="stuck">
			<span class="count">
				<b>{`${group.length} of ${students.length} ${group.length === 1 ? "is" : "are"} at ${step}`}</b>
				{finished > 0 && <span>{`${finished} finished`}</span>}
			</span>
			{example.next}
		</h2>
	);
}

/** The leaderboard of the challenge: the students who spread primes with the fewest messages. */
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

function hasFinished({ rules, level }: ShownStudent): boolean {
	return rules.length > 0 ? isFinishedList(rules) : level >= FINISHED_LEVEL;
}

/**
 * The index of the rule or level that the student is working on. It need not be the first unticked one, since an
 * earlier rule may depend on it.
 */
function currentStep(student: ShownStudent): number {
	const index = student.rules.length > 0 ? REQUIRED_RULES.findIndex(({ text }) => text === student.next) : -1;
	return index >= 0 ? index : ticksOf(student).indexOf(false);
}

function ticksOf({ rules, level }: ShownStudent): readonly boolean[] {
	return rules.length > 0 ? rules : Array.from({ length: LEVELS }, (_, index) => index < level);
}

interface RowProps {
	readonly student: ShownStudent;
	/** Highlights the student's current rule, because most students are working on it. */
	readonly isInGroup: boolean;
	/** The row that the teacher has chosen to merge into another. */
	readonly merging: ShownStudent | undefined;
	readonly setMergingId: (id: number | null) => void;
}

function StudentRow({ student, isInGroup, merging, setMergingId }: RowProps) {
	const { id, name, condition, rules } = student;
	const ticks = ticksOf(student);
	const passed = `${ticks.filter(Boolean).length} of ${ticks.length} ${rules.length > 0 ? "rules" : "levels"}`;
	const description = `${passed}; ${describeProgress(student)}`;
	const current = isInGroup ? currentStep(student) : -1;
	const { send } = useCommands();
	const remove = (): void => {
		if (confirm(`Remove ${name} from the class, and from results.csv?`)) void send(`cluster/remove/${id}`);
	};
	const other = merging === student ? undefined : merging;
	const mergeLabel = other === undefined ? `Merge ${name} into another row` : `Merge ${other.name} into ${name}`;
	const merge = (): void => {
		setMergingId(merging === undefined ? id : null);
		if (other !== undefined && confirm(`${mergeLabel}, for good?`)) void send(`cluster/merge/${other.id}/${id}`);
	};
	return (
		<li class={condition} title={`${name}, node ${id}: ${description}`}>
			<span class={classes("ticks", rules.length === 0 && "levels")} role="img" aria-label={description}>
				{ticks.map((holds, index) => (
					<i key={index} class={classes(holds && "holds", index === current && "current")} />
				))}
			</span>
			<span class="name">{name}</span>
			<button aria-label={mergeLabel} title={mergeLabel} aria-pressed={merging === student} onClick={merge}>
				{other === undefined ? "merge" : "here"}
			</button>
			<button aria-label={`Remove ${name}`} onClick={remove}>
				{"\u00d7"}
			</button>
		</li>
	);
}

/**
 * Says what the student's node is doing or which rule it has to pass next, and since when. `since` is 0 if that time is
 * unknown.
 */
function describeProgress(student: ShownStudent): string {
	const { condition, since, next, last_words: lastOutput } = student;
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
			if (next === "") return "finished";
			return `${hasFinished(student) ? "finished; bonus" : "next"}: ${next} (for ${elapsed})`;
	}
}
