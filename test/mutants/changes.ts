// The kinds of small mistake. Each works on values that the program has computed, so a run without
// any mistake already shows which of them would have made a difference.

type Operation = (left: number, right: number) => unknown;

const same: Operation = (value) => value;

/** For each kind: what the program computes, and what the mutant computes instead. */
export const CHANGES = {
	"left out": [same, () => true],
	"always true": [same, (value) => value || true],
	"always false": [same, (value) => value && false],
	negated: [same, (value) => !value],
	doubled: [same, (value) => 2 * value],
	"left out of the minimum": [same, () => Infinity],
	"left out of the maximum": [same, () => -Infinity],
	"< becomes <=": [(a, b) => a < b, (a, b) => a <= b],
	"<= becomes <": [(a, b) => a <= b, (a, b) => a < b],
	"> becomes >=": [(a, b) => a > b, (a, b) => a >= b],
	">= becomes >": [(a, b) => a >= b, (a, b) => a > b],
	"+ becomes -": [(a, b) => a + b, (a, b) => a - b],
	"- becomes +": [(a, b) => a - b, (a, b) => a + b],
} satisfies Record<string, readonly [Operation, Operation]>;

export type Change = keyof typeof CHANGES;
