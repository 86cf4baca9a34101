/** @module-tag long */
// The rules of the exercise in the page agree with the judge's checks: for a correct function, the
// function with gaps, and common mistakes. The judge runs in virtual time here.
import { describe, expect, test } from "vitest";
import { answering } from "../../../src/teaching/judge/levels/messages.ts";
import { evicting, learning, pinging } from "../../../src/teaching/judge/levels/peers.ts";
import { gossiping, handingOver } from "../../../src/teaching/judge/levels/primes.ts";
import type { Result } from "../../../src/teaching/exercise/evaluate.ts";
import { examplesOf } from "../../../src/teaching/exercise/functions.ts";
import { Program } from "../../../src/teaching/exercise/program.ts";
import { ALL_RULES } from "../../../src/teaching/exercise/rules.ts";
import { LANGUAGES, load, NO_OBSERVER, tryRules } from "../../web/course/exercise/try-code.ts";
import { judgeFunction } from "./simulated.ts";

describe.each(LANGUAGES)("%s: page and judge agree on a function that", (language) => {
	const examples = examplesOf("exercise", language).filter(
		({ name }) => name !== "never returns" && name !== "throws an error",
	);

	test.each(examples)("$name", async ({ code }) => {
		const { statuses } = (await tryRules(code, language)).outcome as Result;
		const { respond } = new Program(await load(code, language), NO_OBSERVER);
		const outcomes = await judgeFunction(respond, [answering, pinging, evicting, learning, gossiping, handingOver]);

		// If a node forwards its own PRIME without lowering the ttl, the judge takes the copy for an announcement.
		const judged = ALL_RULES.filter(({ id }) => id !== "not-back" || statuses.ttl === "holds");
		const checked = judged.filter(({ id }) => statuses[id] === "holds" || statuses[id] === "fails");
		const passed = checked.filter(({ checks }) =>
			checks.every((check) => outcomes.get(check)?.outcome.is === "passed"),
		);
		expect(passed.map(({ id }) => id)).toEqual(checked.map(({ id }) => id).filter((id) => statuses[id] === "holds"));
	});
});
