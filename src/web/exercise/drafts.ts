// The code that the visitor has written in the exercise, one draft for each language. It is saved in localStorage for the next visit.
import { FUNCTIONS, type Language } from "./functions.ts";

export interface Drafts extends Readonly<Record<Language, string>> {
	/** The language that the visitor used last. */
	readonly language: Language;
}

const STORAGE_KEY = "gimps-node respond";

let drafts: Drafts = { language: "js", js: FUNCTIONS.js.start, py: FUNCTIONS.py.start };
try {
	drafts = { ...drafts, ...(JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "{}") as object) };
} catch {
	// Some browsers have no localStorage for a page opened from disk.
}

export function currentDrafts(): Drafts {
	return drafts;
}

export function saveDrafts(changed: Drafts): void {
	drafts = changed;
	try {
		localStorage.setItem(STORAGE_KEY, JSON.stringify(changed));
	} catch {
		// Without localStorage the drafts last until the page is closed.
	}
}
