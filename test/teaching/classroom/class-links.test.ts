// The links between the students of a class.
import { expect, test } from "vitest";
import { planLinks } from "../../../src/teaching/classroom/class-links.ts";
import { SeededRandom } from "../../../src/simulation/random.ts";

const builtIn = [1, 2, 3];
const student = (id: number, passed: number) => ({ id, rules: Array.from({ length: 9 }, (_, rule) => rule < passed) });

test("whoever accepts primes gets them through finished students alone, and few hang on the built-in nodes", () => {
	const random = new SeededRandom(1);
	for (let size = 1; size <= 60; size++) {
		const students = Array.from({ length: size }, (_, index) => student(10 + index, random.integer(0, 9)));
		const plan = planLinks({ students, builtIn, informed: new Set(), links: [] });
		const links = [...plan].flatMap(([id, peers]) => peers.map((peer) => [id, peer]));
		const finished = students.filter(({ rules }) => rules[7]).map(({ id }) => id);
		const reached = new Set(builtIn);
		for (const node of reached) {
			if (![...builtIn, ...finished].includes(node)) continue;
			for (const end of links.filter((link) => link.includes(node)).flat()) reached.add(end);
		}

		expect(students.filter(({ id, rules }) => rules[2] && !reached.has(id))).toEqual([]);
		expect(links.flat().filter((id) => builtIn.includes(id)).length).toBeLessThanOrEqual(
			finished.length > 0 ? 2 : size + 1,
		);
	}
});

test("a student who has missed the newest prime gets a new link to a node that has it", () => {
	const students = [student(10, 9), student(11, 9), student(12, 9)];
	expect(planLinks({ students, builtIn, informed: new Set([10, 11, 12]), links: [[10, 11]] }).get(11)).toEqual([10]);
	expect(planLinks({ students, builtIn, informed: new Set([10, 12]), links: [[10, 11]] }).get(11)).toEqual([10, 12]);
});
