/** @module-tag long */
// The rules of the exercise in the page agree with the judge's checks: for a correct function, the
// function with gaps, and common mistakes. The judge runs in virtual time here.
import { describe, expect, test } from "vitest";
import type { CheckId } from "../../../src/teaching/judge/checks.ts";
import { answering } from "../../../src/teaching/judge/levels/messages.ts";
import { evicting, learning, pinging } from "../../../src/teaching/judge/levels/peers.ts";
import { gossiping, handingOver } from "../../../src/teaching/judge/levels/primes.ts";
import type { Result } from "../../../src/teaching/exercise/evaluate.ts";
import { examplesOf } from "../../../src/teaching/exercise/functions.ts";
import { Program } from "../../../src/teaching/exercise/program.ts";
import { ALL_RULES, type RuleId } from "../../../src/teaching/exercise/rules.ts";
import { LANGUAGES, load, NO_OBSERVER, tryRules } from "../../web/course/exercise/try-code.ts";
import { judgeFunction } from "./simulated.ts";

/** The checks by which the judge tests each rule in a whole program. */
const CHECKS: Readonly<Record<RuleId, readonly CheckId[]>> = {
	alive: ["not-too-soon"],
	pong: ["pong", "pong-fields", "pong-each"],
	accept: ["hands-over", "credit"],
	learn: ["learns"],
	forward: ["forwards", "forward-smaller"],
	ttl: ["forward-ttl", "ttl-one", "ttl-zero"],
	copy: ["forward-id", "forward-originator", "forward-forwarder"],
	duplicate: ["duplicate-counts", "once", "once-from-others", "ping-once", "same-id"],
	"not-back": ["not-back", "not-to-originator", "own-back"],
	ping: ["pings-in-time"],
	evict: ["evicts"],
	keep: ["not-too-soon"],
};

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
		const passed = checked.filter(({ id }) =>
			CHECKS[id].every((check) => outcomes.get(check)?.outcome.is === "passed"),
		);
		expect(passed.map(({ id }) => id)).toEqual(checked.map(({ id }) => id).filter((id) => statuses[id] === "holds"));
	});
});
