// Runs when a user double-clicks `start` in an archive: asks once for the name on mersenne.org and
// the number of workers, then does work for GIMPS in the folder `work` of the archive.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { ROOT, runProgram } from "./runtime.js";

const folder = join(ROOT, "work");
const answersFile = join(folder, "answers.json");
/**
 * One worker per physical core, assuming two hardware threads each. A second worker on the same
 * core would gain little.
 */
const defaultWorkers = Math.max(1, Math.floor(availableParallelism() / 2));

// Like the command `work`, this script continues if the reader of its output has gone, as in
// `./start | head`.
process.stdout.on("error", (error) => {
	if (error.code !== "EPIPE") throw error;
});

mkdirSync(folder, { recursive: true });
if (!existsSync(answersFile)) {
	const reader = createInterface({ input: process.stdin });
	const lines = reader[Symbol.asyncIterator]();
	const ask = async (question, defaultAnswer) => {
		process.stdout.write(`${question} (Enter: ${defaultAnswer}): `);
		const { value = "" } = await lines.next();
		return value.trim() || String(defaultAnswer);
	};

	const user = await ask("Your name on mersenne.org", "ANONYMOUS");
	let workers = "";
	while (!/^[1-9]\d*$/.test(workers)) workers = await ask("How many workers", defaultWorkers);
	reader.close();
	writeFileSync(answersFile, JSON.stringify({ user, workers }));
}
const { user, workers } = JSON.parse(readFileSync(answersFile, "utf8"));
process.stdout.write(
	`${user} is running ${workers} workers in ${folder}; delete ${answersFile} to be asked again. Ctrl-C saves and exits.\n`,
);

const hasAutoPrimeNet = existsSync(join(folder, "autoprimenet.py"));
if (!hasAutoPrimeNet) {
	process.stdout.write(
		`To fetch work and send results automatically, put autoprimenet.py into ${folder} (see docs/hunting/gimps.md).\n`,
	);
	process.stdout.write(
		`Otherwise put lines from https://www.mersenne.org/manual_assignment/ into ${join(folder, "worktodo.txt")}.\n`,
	);
}
const args = [
	"work",
	"--dir",
	folder,
	"--user",
	user,
	"--workers",
	workers,
	...(hasAutoPrimeNet ? ["--primenet"] : []),
];
runProgram(process.execPath, args);
