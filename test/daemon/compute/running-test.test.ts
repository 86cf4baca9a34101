// How GET /state describes a short test, for which the engine reports no overall progress.
import { expect, test } from "vitest";
import { testingState, trackProgress } from "../../../src/daemon/compute/running-test.ts";

const PROGRESS = {
	iteration: 50,
	iterations: 100,
	msPerIteration: 1,
	roundOff: 0,
	transformLength: 0,
	errors: 0,
	resumedAt: 0,
};

test.for([
	[{ kind: "PRP" }, { stage: "PRP", step: null }],
	[
		{ kind: "LL", isConfirmation: true },
		{ stage: "confirmation", step: null },
	],
	[{ kind: "verify" }, { stage: "PRP", step: "proof" }],
	[{ kind: "cert" }, { stage: "PRP", step: "proof" }],
] as const)("the report %j is shown as %j", ([report, shown]) => {
	const running = { exponent: 22_303 };
	trackProgress(running).onProgress!({ ...running, ...PROGRESS, ...report });
	expect(testingState(running, "search")).toMatchObject({ ...shown, stage_done: 0.5 });
});
