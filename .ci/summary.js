// Ends the gate's output: the slowest test files, the time of each stage, the failures, and the number of tests.
// It reads stages.tsv, from .ci/run, and each test stage's NAME.jsonl, from test/setup/results-reporter.ts.
// It must run on the oldest supported Node, even if the set-up has failed.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const SLOWEST_FILES = 20;
const [folder, gateSeconds, gateStatus] = process.argv.slice(2);

function readLines(name) {
	const path = join(folder, name);
	return existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
}

function printTimes(title, rows) {
	if (rows.length === 0) return;
	const seconds = (ms) => (ms / 1_000).toFixed(0).padStart(6);
	console.log(`\nwall s   CPU s  ${title}`);
	for (const { wallMs, cpuMs, name } of rows) console.log(`${seconds(wallMs)}  ${seconds(cpuMs)}  ${name}`);
}

/** A file can fail without a failed test, for example in a hook. It then counts as one failure. */
function failuresOfFile({ file, state, tests }) {
	const failed = tests.filter((test) => test.state === "failed").map(({ name }) => `${file} > ${name}`);
	return failed.length === 0 && state === "failed" ? [file] : failed;
}

/** A stage can fail without a failed file, for example by an unexpected skip. It then counts as one failure. */
function failuresOfStage({ name, status, files }) {
	const failed = files.flatMap(failuresOfFile);
	return failed.length === 0 && status !== "0" ? [`the stage "${name}", with exit code ${status}`] : failed;
}

const stages = readLines("stages.tsv").map((line) => {
	const [name, status, ...times] = line.split("\t");
	// Bash prints three decimals, with the locale's separator.
	const [wallMs, userMs, systemMs] = times.map((time) => Number(time.replace(/\D/, "")));
	const files = readLines(`${name}.jsonl`).map((json) => JSON.parse(json));
	return { name, status, wallMs, cpuMs: userMs + systemMs, files };
});
const files = stages.flatMap((stage) => stage.files).map((result) => ({ ...result, name: result.file }));
printTimes("slowest files", files.toSorted((a, b) => b.wallMs - a.wallMs).slice(0, SLOWEST_FILES));
const cpuMs = stages.reduce((sum, stage) => sum + stage.cpuMs, 0);
printTimes("stage", [...stages, { name: "the whole gate", wallMs: 1_000 * gateSeconds, cpuMs }]);
console.log(`\nThe time of each test is in ${folder}`);

const failures = stages.flatMap(failuresOfStage);
if (failures.length === 0 && gateStatus !== "0") failures.push("the gate was interrupted");
for (const failure of failures) console.log(`failed: ${failure}`);
const count = (state) => files.flatMap(({ tests }) => tests).filter((test) => test.state === state).length;
const skipped = count("skipped") > 0 ? `, ${count("skipped")} skipped` : "";
console.log(`${count("passed")} passed, ${failures.length} failed${skipped}`);
