// The part of the live page that a teacher projects in a class (`gimps-node class`): the command that students type to join, and each student's progress.
import { timeSince } from "../common/format.ts";
import { Mersenne, TableHead } from "../common/ui.tsx";
import { network, type ShownStudent } from "../model/network.ts";

export function ClassTable({ invitation, students }: { readonly invitation: string; readonly students: readonly ShownStudent[] }) {
	const primesOf = (id: number) =>
		network.finds.filter(({ finder }) => finder === id).map(({ exponent }) => <Mersenne exponent={exponent} />);
	return (
		<section class="lesson" aria-labelledby="lesson-title">
			<h2 id="lesson-title">Join with</h2>
			<code>{invitation}</code>
			<p class="soft">{'To run your own node, add: -- python3 node.py "{port}" "{peers}"'}</p>
			{students.length > 0 && (
				<table>
					<TableHead names={["Student", "Node", "Level passed", "Next step", "Found"]} />
					<tbody>
						{students.map((student) => (
							<tr key={student.id}>
								<th scope="row">{student.name}</th>
								<td>{student.id}</td>
								<td>{student.level || "none"}</td>
								<td>{describeProgress(student)}</td>
								<td>{primesOf(student.id)}</td>
							</tr>
						))}
					</tbody>
				</table>
			)}
		</section>
	);
}

/** Says what the student's node is doing or which rule it has to pass next, and since when. `since` is 0 if that time is unknown. */
function describeProgress({ level, condition, since, next, last_words: lastOutput }: ShownStudent): string {
	const elapsed = timeSince(since);
	switch (condition) {
		case "starting":
			return `starting, but not yet listening on its port (for ${elapsed})`;
		case "listening":
			return "running gimps-node";
		case "judging":
			return `being judged (for ${elapsed})`;
		case "flooding":
			return `throttled for sending too many messages (for ${elapsed})`;
		case "ended": {
			// Skips lines such as ^^^^, with which Python points to an error.
			const lines = lastOutput.split("\n").filter((line) => /\w/.test(line));
			return `stopped ${since === 0 ? "earlier" : `${elapsed} ago`}: ${lines.slice(-2).join(" ")}`;
		}
		case "away":
			return since === 0 ? "has not come back yet" : `left ${elapsed} ago`;
		default:
			return next === "" ? `passed all ${level} levels` : `${next} (for ${elapsed})`;
	}
}
