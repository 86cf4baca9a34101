// Generates a class from a seed, laid out as a learning platform or a lecturer delivers it.
import { readFileSync } from "node:fs";
import { SeededRandom } from "../../../src/simulation/random.ts";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { starterOf } from "../../../src/teaching/exercise/starters.ts";

export type Texts = Record<string, string>;

export interface Student {
	/** Part of the path of each of this student's files, and of nobody else's. */
	readonly id: string;
	readonly name: string;
	/** The solution first, and then what it imports. Empty if the student has written no code. */
	readonly work: Texts;
}

const NAMES = [
	"Ann Lee",
	"Ann Lee",
	"M\u00FCller, Lea",
	"O'Neil",
	"\u738B\u82B3",
	"van_der_Berg",
	"Old Test",
	"=Max (2)",
];
const WRONG = { py: "def respond(*args): return\n", js: "export default function respond() { return []; }\n" };

const OUR_CLONE: Texts = Object.fromEntries(
	[
		"bin/gimps-node.js",
		"docs/course/starters/node.py",
		"docs/course/starters/respond.ts",
		"src/protocol/respond.ts",
		"test/teaching/judge/solutions/respond.py",
		"test/teaching/judge/solutions/respond.ts",
		"vitest.config.ts",
	].map((path) => [path, readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8")]),
);
/** Has the layout of the original exercise, but none of its code. */
const ORIGINAL_CLONE: Texts = {
	"node.py": 'def respond(\n    data: type(None)):\n    """To do."""\n    pass\n\ndef evict_stale_peers(): pass\n',
	"backendy_stuff/primes.py": "",
	"frontend/src/index.js": "export default 0;",
};

type Layout = (student: Student, random: SeededRandom) => Texts;

const LAYOUTS: Readonly<Record<string, Layout>> = {
	canvas: ({ id, name, work }, random) => {
		const start = `${name.toLowerCase().replaceAll(/[^\p{L}\w]/gu, "")}_${random.pick(["", "LATE_"])}${id}`;
		if (isEmpty(work)) return { [`${start}_${random.pick(["text.html", "link.html", "7_work.zip"])}`]: "" };
		if (random.happens(0.2)) return { [`${start}_7_hw.zip`]: "", ...prefixed(`${start}_7_hw/`, project(work, random)) };

		const copy = random.pick(["", "-1", "-2"]);
		const files = Object.entries({ ...work, "report.pdf": "" }).map(([path, text], index) => [
			`${start}_${100 + index}_${path.replace(".", `${copy}.`)}`,
			text,
		]);
		return { ...(copy !== "" && prefixed(`${start}_99_`, spoiled(work))), ...Object.fromEntries(files) };
	},
	anonymousCanvas: ({ id, work }, random) =>
		prefixed(`${random.pick(["", "LATE_"])}anon_x${id}_7_`, { ...work, "thoughts.txt": "" }),
	moodle: ({ id, name, work }, random) => ({
		[`${name}_${id}_assignsubmission_onlinetext/onlinetext.html`]: "",
		...prefixed(`${name}_${id}_assignsubmission_file${random.pick(["", "_"])}/`, project(work, random)),
	}),
	flatMoodle: ({ id, name, work }) => prefixed(`${name}_${id}_assignsubmission_file_`, { ...work, "thoughts.pdf": "" }),
	blackboard: ({ id, work }, random) => {
		const attempt = (day: number, files: Texts): Texts => {
			const start = `Lab_2 gossip_u${id}_attempt_2026-03-${day}-09-30-00`;
			return { [`${start}.txt`]: "", ...prefixed(`${start}_`, files) };
		};
		return {
			...(random.happens(0.5) && attempt(10, spoiled(work))),
			...attempt(11, work),
			...(random.happens(0.3) && attempt(12, { "report.pdf": "" })),
		};
	},
	gradescope: ({ id, work }, random) => ({
		"submission_metadata.yml": "",
		...prefixed(`submission_${id}/`, project(work, random)),
	}),
	githubClassroom: ({ id, work }, random) =>
		prefixed(`gimps-node-u${id}/`, { ".git/HEAD": "", ...random.pick([OUR_CLONE, ORIGINAL_CLONE, {}]), ...work }),
	byHand: ({ id, name, work }, random) => {
		const [main, ...helpers] = Object.keys(work);
		if (helpers.length > 0 || random.happens(0.5)) return prefixed(`${name} ${id}/`, project(work, random));
		const code = main === undefined ? {} : { [`${name} ${id}${main.slice(-3)}`]: work[main]! };
		return { ...code, [`${name} ${id} report.pdf`]: "", "grades.csv": "" };
	},
};

export function generateClass(seed: number): { readonly students: Student[]; readonly files: Texts } {
	const random = new SeededRandom(seed);
	const layouts = Object.values(LAYOUTS);
	const layout = layouts[seed % layouts.length]!;
	const students = Array.from({ length: random.integer(4, 8) }, (_, index) => {
		const id = String(73_100 + index);
		return { id, name: random.pick(NAMES), work: drawWork(id, random) };
	});
	const outer = random.pick([[""], ["CS 101-Gossip-42/"], ["download/unpacked/"], ["section A/", "section B/"]]);
	const files: Texts = { "__MACOSX/._respond.py": "" };
	for (const [index, student] of students.entries()) {
		Object.assign(files, prefixed(outer[index % outer.length]!, layout(student, random)));
	}

	return { students, files };
}

function drawWork(id: string, random: SeededRandom): Texts {
	const language = random.pick(["py", "js"] as const);
	const main = `${random.pick(["respond", "respond", "Respond", "my_solution"])}.${language}`;

	const signed = `${language === "py" ? "#" : "//"} ${id}\n`;
	const solution = signed + solutionOf(language);
	const step = random.integer(0, 1);
	const [head, helper] =
		language === "py"
			? ["from util import (\n  STEP,\n)\n", `STEP = ${step}`]
			: ['import { STEP } from "./util.js";\n', `export const STEP = ${step};`];
	const twoFiles = {
		[main]: head + solution.replaceAll("ttl - 1", "ttl - STEP"),
		[`util.${language}`]: signed + helper,
	};
	return random.pick([{}, { [main]: solution }, { [main]: `${solution}\n)` }, twoFiles, twoFiles]);
}

/** The work in a folder, among other things. */
function project(work: Texts, random: SeededRandom): Texts {
	const leftovers = {
		"respond.ts": starterOf("respond.ts"),
		"test_it.py": "import respond",
		...prefixed("old/", spoiled(work)),
	};
	const rest = random.pick([OUR_CLONE, ORIGINAL_CLONE, isEmpty(work) ? {} : leftovers]);
	return {
		"thoughts.pdf": "",
		...prefixed(random.pick(["", "gimps-node-main/", "uni/networks/"]), { ...rest, ...work }),
	};
}

/** An earlier version of the work. */
function spoiled(work: Texts): Texts {
	return Object.fromEntries(
		Object.keys(work).map((path, index) => [path, index > 0 ? "" : WRONG[path.endsWith(".py") ? "py" : "js"]]),
	);
}

export function prefixed(prefix: string, files: Texts): Texts {
	return Object.fromEntries(Object.entries(files).map(([path, text]) => [prefix + path, text]));
}

function isEmpty(files: Texts): boolean {
	return Object.keys(files).length === 0;
}
