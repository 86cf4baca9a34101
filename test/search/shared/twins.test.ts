/** @module-tag long */
// Two nodes with tests of weeks live through the same random events, and one of them is restarted
// after each. Both must run the same tests, check the same proofs and draw the same conclusions.
// Other keys reserve nothing here, because a restart may extend the timeouts of their reservations.
import { expect, it } from "vitest";
import type { JournalRecord } from "../../../src/search/record.ts";
import { SeededRandom } from "../../../src/simulation/random.ts";
import { DAY, MINUTE, type Options, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { checked, ll, OPEN, proof, prp, times, WRONG } from "../core/scripted-peers.ts";
import { prpResidueOf } from "../../simulation/residues.ts";
import { seedsOf } from "../../simulation/seeds.ts";

/** One in each block. */
const EXPONENTS = OPEN.slice(0, 7);
const TRUSTED = ["ann", "bob"];
const NAMES = [...TRUSTED, "cat", "dan"];
const POWER = 8;

const RECORDS: Record<string, (exponent: number) => JournalRecord[]> = {
	residue: (exponent) => [ll(exponent)],
	proof: (exponent) => [prp(exponent), proof(exponent, POWER)],
	"checked proof": (exponent) => [checked(exponent)],
	"wrong residue": (exponent) => [ll(exponent, WRONG)],
	"wrong PRP residue": (exponent) => [prp(exponent, WRONG)],
};

class Twin {
	readonly node: ScriptedNode;
	readonly #proofsChecked: number[] = [];

	constructor(options: Options) {
		this.node = new ScriptedNode(options);
		this.#connect();
		for (const name of TRUSTED) this.node.trusted(name);
	}

	restart(): void {
		this.node.restart();
		this.#connect();
	}

	/** Lets the node do what is due, and returns what can be observed then. */
	settle(): object {
		const { node } = this;
		for (let round = 0; round < 4; round++) {
			node.pass(MINUTE / 4);
			const checks = node.of("check-proof");
			node.clear();
			for (const { exponent } of checks) {
				this.#proofsChecked.push(exponent);
				node.feed({ type: "proof-checked", exponent, verdict: { type: "holds", res64: prpResidueOf(exponent) } });
			}
		}

		return {
			tests: EXPONENTS.filter((exponent) => node.running.has(exponent)),
			proofsChecked: this.#proofsChecked.toSorted((a, b) => a - b),
			settled: EXPONENTS.filter((exponent) => node.core.isSettled(exponent)),
			trust: NAMES.map((name) => node.author(name).trust),
			reserved: node.shared.reservations.map(({ exponent }) => exponent),
		};
	}

	#connect(): void {
		const source = this.node.partner();
		source.serveProofs(EXPONENTS, POWER);
	}
}

function drawEvent(random: SeededRandom): [name: string, happen: (node: ScriptedNode) => void] {
	const kind = random.pick(["record", "record", "record", "result", "time"]);
	if (kind === "result") {
		return [
			kind,
			(node) => {
				if (node.tests.length > 0) node.finish(Math.min(...node.tests));
			},
		];
	}

	if (kind === "time") {
		const days = random.pick([1, 30, 200]);
		return [`${days} days`, (node) => times(3, () => node.jump((days * DAY) / 3))];
	}

	const [name, what, exponent] = [random.pick(NAMES), random.pick(Object.keys(RECORDS)), random.pick(EXPONENTS)];
	return [`${name}: ${what} ${exponent}`, (node) => node.author(name).publish(...RECORDS[what]!(exponent))];
}

it.for(seedsOf([1, 2, 3, 19, 45], [1, 2, 3, 19, 45], 45))(
	"a restart changes nothing that a node works on (seed %i)",
	(seed) => {
		const random = new SeededRandom(new SeededRandom(seed).next() * 2 ** 32);
		const listed = random.pick(EXPONENTS);
		const options = {
			from: EXPONENTS[0]!,
			to: EXPONENTS.at(-1),
			workers: random.pick([1, 2]),
			doubleCheck: random.pick([0, 1]),
			secondsPerTest: (20 * DAY) / SECOND,
			isListedComposite: (exponent: number) => exponent === listed,
		};
		const [steady, restarted] = [new Twin(options), new Twin(options)];

		const history = [JSON.stringify({ ...options, listed })];
		for (let step = 0; step < 15; step++) {
			const [name, happen] = drawEvent(random);
			history.push(name);
			for (const { node } of [steady, restarted]) happen(node);
			expect(restarted.settle(), history.join("\n")).toEqual(steady.settle());

			restarted.restart();
			expect(restarted.settle(), history.join("\n")).toEqual(steady.settle());
		}
	},
);
