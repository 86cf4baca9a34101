// Lists the solutions in judge/solutions/from-scratch.
import { readdirSync } from "node:fs";
import { extname, join } from "node:path";
import { fileURLToPath } from "node:url";

/** Matches the names of the wrong solutions in which some call never returns. */
export const NEVER_RETURNS = /--(.*endless|.*trial-division|stores-the-prime|prime-against-exponent\.py)/;

/** Each solution's name and main file. */
export function solutionsIn(kind: string): [string, string][] {
	const folder = fileURLToPath(new URL(`judge/solutions/from-scratch/${kind}`, import.meta.url));
	return readdirSync(folder).map((name) => {
		const path = join(folder, name);
		if (extname(name) !== "") return [name, path];
		return [
			name,
			join(
				path,
				readdirSync(path).find((file) => file.startsWith("respond."))!,
			),
		];
	});
}
