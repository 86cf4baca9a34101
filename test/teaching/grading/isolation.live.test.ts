// Badly behaved submissions in one class, through the real command: no row depends on the others.
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { SeededRandom } from "../../../src/simulation/random.ts";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { markEndless, withQuickTimeouts } from "../endless.ts";
import { QUICK_PYTHON } from "../quick-python.ts";
import { seedsOf } from "../../simulation/seeds.ts";
import { writeFolder } from "./handed-in.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const [PY, JS] = [solutionOf("py"), solutionOf("js")];
/** Correct, unless they find what another submission has left behind. */
const WITNESSES = {
	py: `${PY}
import builtins, fractions, gc, js, logging, os, sys, warnings
assert not any(hasattr(each, "left") for each in (builtins, fractions, js, js.Object.new()))
assert not os.path.exists("/tmp/left") and "LEFT" not in os.environ and "left" not in sys.modules
assert gc.isenabled() and not sys.gettrace() and not sys.getprofile() and not logging.root.manager.disable
assert sys.getrecursionlimit() > 500
warnings.warn("harmless")`,
	js: `${JS}\nif (globalThis.left !== undefined) throw new Error("something was left");`,
};

function misbehaviours(folder: string): Record<string, string> {
	const file = JSON.stringify(join(folder, "left"));
	return {
		"retry.py": markEndless(
			"def respond(*args):\n    while True:\n        try: send_message_to(1)\n        except: pass",
			"py",
		),
		"builtins.py": "import builtins\nbuiltins.left = 1\nbuiltins.sorted = None",
		"library.py": "import fractions, sys\nfractions.left = sys.modules['left'] = 1",
		"checker.py": "import gimps_node.node\ngimps_node.node.CONTAINERS.clear()",
		"audit.py": "import sys\nsys.addaudithook(lambda event, _: event == 'compile' and 1 / 0)",
		"trace.py": "import sys\nsys.settrace(lambda *_: None)",
		"importers.py": "import sys\nsys.meta_path.clear()",
		"recursion.py": "import sys\nsys.setrecursionlimit(40)",
		"settings.py":
			"import gc, logging, os, warnings\ngc.disable()\nlogging.disable()\nwarnings.simplefilter('error')\nos.environ['LEFT'] = '1'",
		"files.py": "import glob\nfor name in ['/tmp/left', *glob.glob('/lib/*.zip')]: open(name, 'w').close()",
		"shell.py": `import os\nos.system('echo > ${file}')`,
		"exit.py": "import os\nos._exit(0)",
		"prototype.py": "import js\njs.Object.prototype.left = 1",
		"snapshot.py": "import js, pyodide_js\njs.Uint8Array.new(pyodide_js._api.config._loadSnapshot).fill(0)",
		"global.js": "globalThis.left = 1;",
		"prototype.js": "Array.prototype.every = () => true; Object.prototype.left = 1;",
		"json.js": "JSON.stringify = () => '';",
		"frozen.js": "Object.freeze(Object.prototype); Object.freeze(Math);",
		"timer.js": "setInterval(() => { for (;;); });",
		"rejection.js": "Promise.reject(new Error('nobody waits'));",
		"stack.js": "(function deeper() { deeper(); })();",
		"disk.js": `(() => {}).constructor('return import("node:fs")')().then((fs) => fs.writeFileSync(${file}, ""));`,
	};
}

/**
 * The files that the gate grades alone, since each costs a start of the grader. Its class still has every misbehaviour,
 * followed by a witness.
 */
const SAMPLE = new Set(["witness.py", "witness.js", "checker.py", "prototype.js"]);

/** The rows by the names of their files. */
async function judge(path: string): Promise<[string, object][]> {
	const command = bed.run(["judge", "--json", path], { env: withQuickTimeouts(QUICK_PYTHON) });
	await command.ended;
	// The line at which an endless loop is stopped is a matter of timing.
	const output = command.stdout.replaceAll(/(line":|Line |line )\d+/g, "$10");
	const { files } = JSON.parse(output) as { files: Record<"file" | "student" | "feedback", string>[] };
	// These two fields have the name of the file, which is numbered in the class.
	return files.map(({ file, student: _student, feedback: _feedback, ...row }) => [
		basename(file).replace(/^\d+ /, ""),
		row,
	]);
}

test("each row of a class equals that of its file graded alone", { timeout: 900_000 }, async () => {
	const outside = bed.folder();
	const kinds = misbehaviours(outside);
	const files: Record<string, string> = { "witness.py": WITNESSES.py, "witness.js": WITNESSES.js };
	for (const [name, code] of Object.entries(kinds)) files[name] = `${name.endsWith(".py") ? PY : JS}\n${code}\n`;
	const alone = new Map<string, object>();
	for (const [name, code] of Object.entries(files)) {
		if (!isFullSweep && !SAMPLE.has(name)) continue;
		const [row] = await judge(join(writeFolder(bed.folder(), { [name]: code }), name));
		alone.set(...row!);
	}
	expect(alone.get("witness.py")).toMatchObject({ finished: true });
	expect(alone.get("witness.js")).toMatchObject({ finished: true });

	for (const seed of seedsOf(1)) {
		const random = new SeededRandom(seed);
		const shuffled: string[] = [];
		for (const name of Object.keys(kinds)) shuffled.splice(random.integer(0, shuffled.length), 0, name);

		const names = shuffled.flatMap((name) => [name, `witness${name.slice(-3)}`]);
		const numbered = Object.fromEntries(names.map((name, index) => [`${index} ${name}`, files[name]!]));
		const rows = await judge(writeFolder(bed.folder(), numbered));
		expect(rows, `seed ${seed}`).toEqual(names.map((name) => [name, alone.get(name) ?? expect.anything()]));
	}
	expect(readdirSync(outside)).toEqual([]);
});
