// The Python with which the tests of `work --primenet` run their stand-ins for AutoPrimeNet.
import { delimiter, dirname } from "node:path";
import { findPython } from "../../teaching/judge/run-judge.ts";

const python = findPython();

export const hasPython: boolean = python !== "";

/** An environment in which `python3` is the interpreter itself, and not the slow script of a version manager. */
export const WITH_PYTHON: NodeJS.ProcessEnv = {
	...process.env,
	PATH: `${dirname(python)}${delimiter}${process.env["PATH"]}`,
};
