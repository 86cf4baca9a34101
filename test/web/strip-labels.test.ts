// The labels under the strip of exponents, for ranges of every size and position.
import { expect, it } from "vitest";
import { stripBounds, stripState } from "../../src/daemon/state/strip.ts";
import { stripLabels } from "../../src/web/search/geometry.ts";

function labels(from: number, to: number, width: number) {
	return stripLabels(stripState(stripBounds({ from, to, frontier: from, highest: to }), [], []), width);
}

it("a million exponents near 160 million get round labels", () => {
	expect(labels(160e6, 161e6, 500).map(({ text }) => text)).toEqual([
		"160M",
		"160.2M",
		"160.4M",
		"160.6M",
		"160.8M",
		"161M",
	]);
});

it("labels are different from each other, and within the strip", () => {
	for (const from of [2, 20_000, 1_000_003, 160_000_000]) {
		for (const span of [150, 4_000, 90_000, 1e6, 3e7]) {
			for (const width of [340, 1_100]) {
				const shown = labels(from, from + span, width);
				const context = `${span} from ${from}, ${width} wide`;
				expect(new Set(shown.map(({ text }) => text)).size, context).toBe(Math.max(1, shown.length));
				expect(
					shown.filter(({ x }) => x < 0 || x > width),
					context,
				).toEqual([]);
			}
		}
	}
});
