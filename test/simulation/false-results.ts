// Measures how many false results pass: `npm run simulate -- --colluders N`. One real node searches
// beside N trusted keys, all of which hold leases to dilute its double checks. For each test of its
// own, one of them publishes a false result. A key that is caught is replaced by a new one.
import { DOUBLE_CHECK_SHARE } from "../../src/search/limits.ts";
import { SeededRandom } from "../../src/simulation/random.ts";
import { ScriptedNode, SECOND } from "../search/core/scripted-node.ts";
import { type Author, ll, openFrom, times, WRONG } from "../search/core/scripted-peers.ts";

const TEST_SECONDS = 10;

export interface Collusion {
	readonly keys: number;
	readonly lies: number;
	readonly seed: number;
}

/** Returns how many false results were published for each key that was caught. */
export function liesPerCaughtKey({ keys, lies, seed }: Collusion): number {
	const node = new ScriptedNode({ doubleCheck: DOUBLE_CHECK_SHARE, secondsPerTest: TEST_SECONDS });
	node.random = new SeededRandom(seed).next;

	// Checks of true results give the node room for that many trusted keys.
	for (const exponent of openFrom(10_000, Math.ceil(keys / 16))) {
		node.author("honest").publish(ll(exponent));
		node.learn(exponent);
	}

	const newKey = (): Author => node.trusted(`colluder ${node.authors.size}`);
	const colluders = times(keys, newKey);
	let caught = 0;
	for (const [index, exponent] of openFrom(500_000, lies).entries()) {
		node.clear();
		const liar = colluders[index % keys]!;
		liar.lease([exponent], 3_600);
		liar.publish(ll(exponent, WRONG));
		node.jump(TEST_SECONDS * SECOND);
		while (node.core.isCheck(node.tests[0]!)) node.finish();
		node.finish();

		for (const { key } of node.events("key-wrong") as { key: string }[]) {
			colluders[colluders.findIndex((author) => author.key === key)] = newKey();
			caught++;
		}
	}

	return lies / caught;
}
