// The command page: writes an HTML file that simulates a network in the browser, without a server. It overwrites only files that it wrote itself.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { defineCommand, NO_OPTIONS, withFile } from "./command.ts";
import { explainFileError } from "../platform/file-error.ts";
import { CommandError } from "./shutdown.ts";

const BUILT = new URL("../../dist/standalone/", import.meta.url);
const PAGE = new URL("standalone.html", BUILT);
/** A Python interpreter, which the page loads for exercises in Python. */
const PYTHON = "micropython.js";

export const pageCommand = defineCommand(NO_OPTIONS, {
	command: "page <file>",
	describe: "Write an HTML file that shows how gossip works, without a server",
	builder: (yargs) =>
		withFile(yargs, "HTML file to write").example("$0 page gossip.html", "write the file, then open it in a browser or send it to others"),
	handler: (_, { file }) => {
		if (!existsSync(PAGE)) throw new CommandError("the page is not built yet: run `npm run build` in the project's folder");
		// The marker is a text by which a file is recognized as written by this command.
		const copies = [
			{ source: PAGE, target: file, marker: '<meta name="generator" content="gimps-node"' },
			{ source: new URL(PYTHON, BUILT), target: join(dirname(file), PYTHON), marker: "on the page of gimps-node" },
		].filter(({ source }) => existsSync(source));
		try {
			for (const { target, marker } of copies)
				if (existsSync(target) && !readFileSync(target, "utf8").includes(marker))
					throw new CommandError(`${target} exists already and was not written by this command: give another name or folder`);
			for (const { source, target } of copies) writeFileSync(target, readFileSync(source));
		} catch (error) {
			throw error instanceof CommandError ? error : new CommandError(`cannot write the page: ${explainFileError(error, file)}`);
		}
		process.stderr.write(`open this page in a browser: ${pathToFileURL(resolve(file)).href}\n`);
		if (copies.length > 1) process.stderr.write(`the exercise in Python also needs ${PYTHON}, in the same folder\n`);
	},
});
