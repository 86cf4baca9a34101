// Plans the topology for students whose nodes run in a browser. The students form a chain, which carries a prime only
// as far as their functions forward it. So that nobody depends on an unfinished neighbour, the students whose functions
// relay primes also form a tree, whose root is linked to a built-in node. Every other student who accepts primes is
// attached to that tree.
import { abilitiesOf } from "./abilities.ts";

/**
 * The number of children per node in the tree of relaying students. A prime crosses a tree of 31 students in four hops.
 */
const CHILDREN = 5;

export interface ClassSnapshot {
	/** The students whose nodes are running in a browser, in the order in which they are chained together. */
	readonly students: readonly { readonly id: number; readonly rules: readonly boolean[] }[];
	readonly builtIn: readonly number[];
	/** The nodes that know the latest prime, not counting primes that are too recent to have spread. */
	readonly informed: ReadonlySet<number>;
	readonly links: readonly (readonly [number, number])[];
}

/** Plans the class's topology: maps each student's node id to the ids of the peers that it should dial. */
export function planLinks({ students, builtIn, informed, links }: ClassSnapshot): Map<number, number[]> {
	const tree = students.filter(({ rules }) => abilitiesOf(rules).relays).map(({ id }) => id);
	const anchors = tree.length > 0 ? tree : builtIn;
	const plan = new Map<number, number[]>();
	for (const [index, { id, rules }] of students.entries()) {
		const { accepts, relays } = abilitiesOf(rules);
		const peers = [index === 0 ? builtIn.at(-1) : students[index - 1]!.id];
		if (relays) peers.push(id === tree[0] ? builtIn[0] : tree[Math.floor((tree.indexOf(id) - 1) / CHILDREN)]);
		else if (accepts) peers.push(anchors[index % anchors.length]);
		// New primes soon become rare, so link a node that missed the latest one to a node that has it. That node sends the
		// prime when the link opens.
		if (accepts && !informed.has(id)) {
			const linked = new Set(links.filter((link) => link.includes(id)).flat());
			peers.push([...tree, ...builtIn].find((other) => informed.has(other) && !linked.has(other)));
		}
		plan.set(id, [...new Set(peers.filter((peer) => peer !== undefined))]);
	}

	return plan;
}
