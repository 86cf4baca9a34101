// Names keep what their spelling needs, and lose what would control a terminal.
import { expect, it } from "vitest";
import { printableName, sanitize } from "../../src/common/printable-name.ts";

it.each(["\u0dc1\u0dca\u200d\u0dbb\u0dd3", "\u0639\u0644\u06cc\u200c\u0631\u0636\u0627"])(
	"keeps the joiner in %s",
	(name) => {
		expect(printableName(name, 64)).toEqual(name);
		expect(sanitize(name)).toEqual(name);
	},
);

it("removes escape sequences and changes of direction, and takes an invisible name for none", () => {
	expect(printableName("a\u001b\u009b\u202eb", 64)).toBe("a b");
	expect(printableName("\u200d \u200c", 64)).toBe("");
});
