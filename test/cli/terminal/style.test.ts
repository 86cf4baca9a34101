// When the output has colours, when it is JSON, and when a full-screen picture is possible.
import { expect, it } from "vitest";
import { canDraw, chooseStyle } from "../../../src/cli/terminal/style.ts";

const TERMINAL = { TERM: "xterm-256color" };

const cases: readonly [
	what: string,
	format: Parameters<typeof chooseStyle>[0],
	isTerminal: boolean,
	environment: NodeJS.ProcessEnv,
	style: ReturnType<typeof chooseStyle>,
][] = [
	["a terminal", null, true, TERMINAL, "coloured"],
	["a pipe", null, false, TERMINAL, "json"],
	["a terminal with --log-format json", "json", true, TERMINAL, "json"],
	["a pipe with --log-format pretty", "pretty", false, TERMINAL, "plain"],
	["a terminal with NO_COLOR", null, true, { ...TERMINAL, NO_COLOR: "1" }, "plain"],
	["a terminal with an empty NO_COLOR, which is ignored", null, true, { ...TERMINAL, NO_COLOR: "" }, "coloured"],
	["a dumb terminal", null, true, { TERM: "dumb" }, "plain"],
	["a terminal without TERM", null, true, {}, "plain"],
];

it.each(cases)("%s", (_what, format, isTerminal, environment, style) => {
	expect(chooseStyle(format, { isTerminal, environment, platform: "linux" })).toBe(style);
});

it("Windows has no TERM, but colours", () => {
	expect(chooseStyle(null, { isTerminal: true, environment: {}, platform: "win32" })).toBe("coloured");
});

it("NO_COLOR does not prevent pictures, but a dumb terminal or a pipe does", () => {
	const canDrawWith = (environment: NodeJS.ProcessEnv, isTerminal = true) =>
		canDraw({ isTerminal, environment, platform: "linux" });
	expect(canDrawWith({ ...TERMINAL, NO_COLOR: "1" })).toBe(true);
	expect(canDrawWith({ TERM: "dumb" })).toBe(false);
	expect(canDrawWith(TERMINAL, false)).toBe(false);
});
