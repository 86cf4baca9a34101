/** @module-tag long */
// The checker tells the truth about mutants of the correct solution, as a plain run confirms.
import { isDeepStrictEqual } from "node:util";
import { expect, test } from "vitest";
import { checkRules } from "../../../../src/teaching/exercise/check-rules.ts";
import { solutionOf } from "../../../../src/teaching/exercise/functions.ts";
import { Program } from "../../../../src/teaching/exercise/program.ts";
import { RULES } from "../../../../src/teaching/exercise/rules.ts";
import { isFullSweep } from "../../../helpers/long.ts";
import { mutantsOf } from "./mutants.ts";
import { brokenRules, respondsToOthers, runPlainly } from "./plain-run.ts";
import { load, NO_OBSERVER } from "./try-code.ts";

// Python takes many times as long, and feedback.test.ts has scripted mistakes in both languages.
test.each(isFullSweep ? (["js", "py"] as const) : (["js"] as const))(
	"in %s only equivalent mutants pass, the others lose only rules that they break, and the cause named is true",
	{ timeout: 900_000 },
	async (language) => {
		const solution = { code: solutionOf(language), language };
		const correct = await runPlainly(solution);
		const loadProgram = async (code: string) => new Program(await load(code, language), NO_OBSERVER);
		let wrongCount = 0;
		for (const code of mutantsOf(solution)) {
			const program = await loadProgram(code).catch(() => null);
			if (program === null) continue;

			const verdict = checkRules(program, { code, language });
			const { evidence } = verdict;
			const effects = await runPlainly({ code, language });
			expect.soft(evidence === null, code).toBe(isDeepStrictEqual(effects, correct));

			if (evidence === null) continue;
			wrongCount++;

			const broken = brokenRules(effects, correct);
			const sent = effects.flatMap((effect) => effect?.sent ?? []);
			const forwards = sent.some(({ msg_type, ttl }) => msg_type === "PRIME" && ttl >= 0);
			for (const { id } of RULES) {
				const status = verdict.statuses[id];
				if (status === "fails") expect.soft(broken, code).toContain(id);
				// A rule may go unchecked only if the code never does what the rule is about.
				const isShown = id === "duplicate" ? respondsToOthers(effects) : forwards;
				if (status === "waits") expect.soft(isShown, `${id}\n${code}`).toBe(false);
			}

			// For an error the panel names no rule.
			if (evidence.call.error !== null) continue;
			expect.soft(broken, code).toContain(evidence.rule);
		}

		expect(wrongCount).toBeGreaterThan(100);
	},
);
