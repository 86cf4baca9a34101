// Recognizes a clone of this repository or of the original exercise, and the files that came with it. It goes by paths,
// so that it works for every release, and without a .git folder.
import { withoutComments } from "../../respond/source-text.ts";
import type { Code } from "../exercise/languages.ts";

/** How to recognize a repository's files. All paths are relative to the clone's root. */
export interface Repository {
	/** Matches the paths that identify a folder as a clone of the repository. */
	readonly landmark: RegExp;
	readonly isUpstreamFile: (path: string) => boolean;
	/** The path of the starter file in which students may have written their solution. */
	readonly skeleton: string;
}

const OUR_FILES = /^(archives|bin|coverage|dist|docs|src\/[^/]+|test)\/|^vitest\.config\.ts$/;
const OUR_SOLUTIONS = /(^|\/)test\/(\w+\/)?judge\/solutions\//;
const RESPOND_FILE = /\/respond\.\w+$/;
/**
 * Matches the paths at which gimps-node itself has files named respond.*. Such a file anywhere else in a clone is the
 * student's.
 */
const OUR_RESPOND_FILES = /^(archives|coverage|dist|test\/[^/]+)\/|^src\/protocol\/respond\.ts$/;

export const REPOSITORIES: readonly Repository[] = [
	{
		landmark: /^(bin\/gimps-node\.js$|docs\/course\/starters\/|src\/teaching\/|test\/(\w+\/)?judge\/solutions\/)/,
		isUpstreamFile: (path) => (RESPOND_FILE.test(path) ? OUR_RESPOND_FILES : OUR_FILES).test(path),
		skeleton: "docs/course/starters/respond.ts",
	},
	{
		landmark: /^backendy_stuff\//,
		isUpstreamFile: (path) => /^(backendy_stuff|frontend)\//.test(path),
		skeleton: "node.py",
	},
];

const EMPTY_RESPOND = {
	py: /^def respond\((?:[^()]|\([^()]*\))*\):\s*pass\s*(?:^\S|(?![^]))/m,
	js: /\brespond\([^()]*\): Action\[\] \{\s*const actions: Action\[\] = \[\];\s*return actions;/,
};

/** Whether `respond` is still the empty function that came with this repository or with the original exercise. */
export function isSkeleton(source: Code): boolean {
	return EMPTY_RESPOND[source.language].test(withoutComments(source));
}

export function isOurSolution(path: string): boolean {
	return OUR_SOLUTIONS.test(path);
}
