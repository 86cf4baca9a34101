// Draws what a world searches, and the options of its nodes. The options go through the real option
// table and its checks, so a world runs only what a user could run.
import { checkNode, NODE_OPTIONS, type NodeConfig } from "../../../src/options/options.ts";
import { readConfig, UsageError } from "../../../src/options/reading.ts";
import type { SeededRandom } from "../../../src/simulation/random.ts";

/** The options on a command line, by name. */
export type CommandLine = { readonly [Name in keyof NodeConfig]?: string };

export interface Hunt {
	/** The range that most nodes search, and others to which a user may change. */
	readonly ranges: readonly CommandLine[];
	/** The time of a shared test on an average machine. */
	readonly testSeconds: number;
}

const MONTH_SECONDS = 30 * 86_400;

/**
 * Each has a prime in its first range. The limits of the test times keep the number of events in a
 * world small.
 */
const HUNTS = [
	{ ranges: ["-", "-130", "4200-4300"], seconds: [20, MONTH_SECONDS] },
	{ ranges: ["-130", "100-700", "-20"], seconds: [0.001, 1] },
	{ ranges: ["3200-4450", "4200-4300", "-130", "9680-9700"], seconds: [0.001, 1] },
	{ ranges: ["9600-10000", "9680-9700", "9900-10000"], seconds: [0.001, 10] },
	{ ranges: ["21500-21900", "21700-21701", "4200-4300"], seconds: [0.1, 10] },
	{ ranges: ["216000-216200", "216091-216091", "132000-132100"], seconds: [0.1, 100] },
	{ ranges: ["132000-132100", "132049-132049", "110500-110600"], seconds: [10, MONTH_SECONDS] },
	{ ranges: ["216000-", "216000-216200"], seconds: [20, MONTH_SECONDS] },
	{ ranges: ["136279800-136279950", "136279841-136279841"], seconds: [3_600, MONTH_SECONDS] },
] as const;

/** The values besides the default, of all options that reach the core. */
const VALUES: { readonly [Name in keyof NodeConfig]?: readonly string[] } = {
	workers: ["0", "0", "2", "2", "3", "4", "8", "16"],
	search: ["shared", "shared", "alone"],
	kind: ["ll", "prp"],
	"prove-above": ["0", "1000"],
	"double-check": ["0", "0.5", "1"],
	"exit-when-done": ["true"],
	"generate-every": ["0", "0", "1", "30"],
	// All nodes of a network must ping more often than any of them evicts.
	"ping-every": ["3", "8"],
	"evict-every": ["0.5", "3"],
	"stale-after": ["12", "30"],
	"prime-ttl": ["0", "1", "6"],
	links: ["0", "1", "3"],
};

export function drawHunt(random: SeededRandom): Hunt {
	const { ranges, seconds } = random.pick(HUNTS);
	const [shortest, longest] = seconds;
	return {
		ranges: ranges.map((range) => {
			const [from = "", to = ""] = range.split("-");
			return { ...(from !== "" && { from }), ...(to !== "" && { to }) };
		}),
		testSeconds: shortest * (longest / shortest) ** random.next(),
	};
}

/** Adds options to the given ones. Each of them differs from its default with this probability. */
export function drawOptions(
	random: SeededRandom,
	given: CommandLine,
	probability: number,
): { line: CommandLine; config: NodeConfig } {
	for (;;) {
		const drawn = Object.entries(VALUES).flatMap(([name, values]) =>
			random.happens(probability) ? [[name, random.pick(values)]] : [],
		);
		const line: CommandLine = { ...Object.fromEntries(drawn), ...given };
		try {
			const config = readConfig(NODE_OPTIONS, line, {});
			checkNode(config);
			return { line, config };
		} catch (error) {
			if (!(error instanceof UsageError)) throw error;
		}
	}
}
