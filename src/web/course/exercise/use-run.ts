// Runs the code in the editor whenever it changes, and keeps the outcome for the exercise page.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Outcome } from "../../../teaching/exercise/evaluate.ts";
import { type Attempt, Runner } from "./runner.ts";
import type { Trace } from "../../../teaching/exercise/trace.ts";
import { useWindowEvents } from "../../common/ui.tsx";
import { drafts } from "./drafts.ts";

/** The code is run this long after the last keystroke. */
const DEBOUNCE_MS = 150;
/** How long to wait before showing that the code fails to load, since it is often invalid while the student types. */
const LOAD_ERROR_DELAY_MS = 700;

interface Shown {
	readonly outcome: Outcome;
	/** The version of the code that had this outcome. */
	readonly attempt: Attempt;
	/** The trace of the latest run that completed. */
	readonly trace: Trace | null;
}

const isSame = (a: Attempt, b: Attempt): boolean => a.code === b.code && a.language === b.language && a.task === b.task;

/**
 * A hook that runs each new attempt. `shown` is null until the first run has ended. `retry` runs the same code again.
 */
export function useRun(attempt: Attempt, onOutcome: (outcome: Outcome, attempt: Attempt) => void) {
	const [shown, setShown] = useState<Shown | null>(null);
	const latest = useRef({ attempt, onOutcome });
	latest.current = { attempt, onOutcome };

	const show = (outcome: Outcome, tried: Attempt): void => {
		if (!isSame(tried, latest.current.attempt)) return;
		latest.current.onOutcome(outcome, tried);
		setShown((before) => {
			const earlierTrace = before?.attempt.task === tried.task ? before.trace : null;
			return { outcome, attempt: tried, trace: "trace" in outcome ? outcome.trace : earlierTrace };
		});
	};

	// The drafts remember a run until it ends or the visitor leaves, so only a hang or a crash of the tab leaves a mark.
	const running = useRef<Attempt | null>(null);
	const forgetRun = (): void => {
		if (running.current !== null) drafts.noteRun(running.current.task, running.current.language);
		running.current = null;
	};
	useWindowEvents(["pagehide"], forgetRun);

	const runner = useMemo(
		() =>
			new Runner((outcome, tried) => {
				if (outcome.type === "hang") running.current = null;
				forgetRun();
				if (outcome.type === "load-error") setTimeout(() => show(outcome, tried), LOAD_ERROR_DELAY_MS);
				else show(outcome, tried);
			}),
		[],
	);
	useEffect(() => () => runner.close(), []);
	useEffect(() => forgetRun, []);

	const run = (): void => {
		forgetRun();
		running.current = attempt;
		drafts.noteRun(attempt.task, attempt.language, attempt.code);
		runner.run(attempt);
	};
	useEffect(() => {
		const skip = (): void => show({ type: "skipped" }, attempt);
		const debounceTimer = setTimeout(drafts.isUnfinished(attempt.task) ? skip : run, DEBOUNCE_MS);
		return () => clearTimeout(debounceTimer);
	}, [attempt.code, attempt.language, attempt.task]);

	const retry = (): void => {
		setShown(null);
		run();
	};

	return {
		shown: shown?.attempt.task === attempt.task ? shown : null,
		isBusy: shown === null || !isSame(shown.attempt, attempt),
		retry,
	};
}
