// No member can choose a name under which it is taken for another.
import { expect, it } from "vitest";
import { memberNames } from "../../src/common/member-names.ts";

function beside(name: string): string[] {
	const members = [
		{ key: "aaaaaaaa", name: "Alice" },
		{ key: "b".repeat(43), name },
	];
	return members.map(({ key }) => memberNames(members)(key));
}

it.each(["Alice", "alice.", "AIice", "\u0410lice", "Ali\u200dce", "Alice\u3164", "\uff21lice"])(
	"tells %j from Alice",
	(name) => {
		expect(beside(name)).toEqual(["Alice (aaaaaaaa)", `${name} (bbbbbbbb)`]);
	},
);

it.each(["this node", "key aaaaaaaa", "Alice (aaaaaaaa)", "Alice (rejected)", "\u3164"])(
	"shows the key of %j",
	(name) => {
		expect(beside(name)).toEqual(["Alice", `${name} (bbbbbbbb)`]);
	},
);

it.each([
	["Alice (laptop)", "Alice (laptop)"],
	["素数", "素数"],
	["Bob\u2028  9  9", "Bob 9 9"],
	["", "key bbbbbbbb"],
])("calls %j %j", (name, shown) => {
	expect(beside(name)).toEqual(["Alice", shown]);
});
