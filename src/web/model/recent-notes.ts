// The nodes' notes, such as why the search is slow. A note lingers, because nodes withdraw it between two tests.
import type { ShownState } from "../../status/reading.ts";

const LINGER_SECONDS = 30;

export class RecentNotes {
	/** When a node last reported each note, in Unix seconds. */
	readonly #times = new Map<string, number>();

	/** Takes the nodes' current states, and returns the notes to show. */
	update(states: readonly ShownState[], now: number): string[] {
		for (const note of states.flatMap(({ hunt }) => hunt?.notes ?? [])) this.#times.set(note, now);
		for (const [note, at] of this.#times) {
			if (now - at > LINGER_SECONDS) this.#times.delete(note);
		}
		return [...this.#times.keys()];
	}
}
