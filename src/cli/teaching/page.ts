// The `page` command: writes an HTML file (the exercise page) that simulates a network in the browser, without a
// server. It overwrites only files that it wrote itself.
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { CommandError } from "../../platform/shutdown.ts";
import { defineCommand, NO_OPTIONS, withFile } from "../command.ts";
import { explainArgumentError } from "../../platform/file-error.ts";
import { howToBuild, howToInstallOptionalPackages } from "../../platform/install-advice.ts";
import { attempt } from "../../common/attempt.ts";
import { waitForBuiltFile } from "../../platform/built-files.ts";

/** A built file to copy. `marker` is a string in it, by which earlier copies are recognized. */
interface BuiltFile {
	readonly source: URL;
	readonly marker: string;
}

/**
 * A larger existing file is never overwritten: it cannot be an earlier copy of the exercise page or pyodide.js, which
 * are far smaller.
 */
const MAX_COPY_BYTES = 2 ** 26;

const PAGE: BuiltFile = {
	source: new URL("../../../dist/standalone/standalone.html", import.meta.url),
	marker: '<meta name="generator" content="gimps-node"',
};
/** A Python interpreter, which the exercise page loads from its own folder for exercises in Python. */
const PYTHON_NAME = "pyodide.js";
const PYTHON: BuiltFile = {
	source: new URL(`../../../dist/python/${PYTHON_NAME}`, import.meta.url),
	marker: "on the page of gimps-node",
};

export const pageCommand = defineCommand(NO_OPTIONS, {
	command: "page <file>",
	describe: "Write an HTML file that shows how gossip works, without a server",
	builder: (yargs) => withFile(yargs, "HTML file to write"),
	examples: [["$0 page gossip.html", "write the file, then open it in a browser or send it to others"]],
	handler: async (_, { file }) => {
		if (!(await waitForBuiltFile(PAGE.source))) {
			throw new CommandError(`the exercise page has not been built: ${howToBuild()}`);
		}

		const problem = copy(PAGE, file);
		if (problem !== null) throw new CommandError(`cannot write the page: ${problem}`);

		process.stderr.write(`open this file in a browser: ${pathToFileURL(resolve(file)).href}\n`);
		const pythonProblem = (await waitForBuiltFile(PYTHON.source))
			? copy(PYTHON, join(dirname(file), PYTHON_NAME))
			: whyPythonIsMissing();
		if (pythonProblem === null) {
			process.stderr.write(`to use Python in the exercise, keep ${PYTHON_NAME} in the same folder\n`);
		} else {
			process.stderr.write(`Python will not be available in the exercise: ${pythonProblem}\n`);
		}
	},
});

function whyPythonIsMissing(): string {
	const isInstalled = attempt(() => createRequire(import.meta.url).resolve("pyodide"), null) !== null;
	return isInstalled
		? `it has not been built; ${howToBuild()}`
		: `the optional package pyodide is not installed; ${howToInstallOptionalPackages()}`;
}

/** Copies a built file to `target`, overwriting only earlier copies. Returns an error message, or null on success. */
function copy({ source, marker }: BuiltFile, target: string): string | null {
	try {
		const size = statSync(target, { throwIfNoEntry: false })?.size;
		if (size !== undefined && (size > MAX_COPY_BYTES || !readFileSync(target).includes(marker))) {
			return `${target} already exists and was not written by this command: choose another name or folder`;
		}
		writeFileSync(target, readFileSync(source));
		return null;
	} catch (error) {
		return explainArgumentError(error, target);
	}
}
