// The exercise, in which a visitor writes `respond`, the function that decides what a node does with each message. The page has an editor, a simulated
// network that runs the function, and a checklist of rules. After each edit a worker runs the function again (runner.ts). This needs no server.
import type { ComponentChild } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { useClipboard } from "../common/clipboard.ts";
import { classes, prefersReducedMotion, useAnimationFrames, useDrawingSize, useRedraw } from "../common/ui.tsx";
import { currentDrafts, type Drafts, saveDrafts } from "./drafts.ts";
import { Editor } from "./editor.tsx";
import { applyStep, FUNCTIONS, isUnedited, type Language, withMistake, solutionOf } from "./functions.ts";
import { describeError, describeFailure, headlineOf } from "./headline.ts";
import { drawNetwork, drawTimeline } from "./picture.ts";
import { NOT_CHECKED, RULES, type Verdict } from "./rules.ts";
import { type Attempt, type Failure, Runner } from "./runner.ts";
import { DURATION_MS, type Trace } from "./trace.ts";
import type { Result } from "./worker.ts";
import "./exercise.css";

const LANGUAGES: Readonly<Record<Language, string>> = { js: "JavaScript", py: "Python" };
/** The function is run this long after the last keystroke. */
const DEBOUNCE_MS = 150;
/** A load error is shown only after this delay, since code is often invalid for a moment during typing. */
const LOAD_ERROR_DELAY_MS = 700;
const DEFAULT_INTRO = (
	<p class="soft">
		Each of these nodes runs the function <code>respond</code> for every message that it receives. Edit it, and watch the network.{" "}
		<a href="#function=own">Then try to stop a rumour in it.</a>
	</p>
);
const DEFAULT_NEXT_STEP = <a href="#nodes=100&links=4&function=own">Run 100 complete nodes with it</a>;

/** Only a student's page (join/student.tsx) sets these. Later changes of the callbacks are ignored. */
interface ExerciseProps {
	/** Shown above the headline. */
	readonly intro?: ComponentChild;
	/** Offered once the function is correct. */
	readonly nextStep?: ComponentChild;
	readonly onResult?: (result: Result, attempt: Attempt) => void;
	readonly onFailure?: (reason: string) => void;
}

/** Runs the code whenever it changes. `result` is from the last run that completed. `failure` is set if the latest one did not load, or hung. */
function useRun({ code, language }: Attempt, { onResult, onFailure }: ExerciseProps) {
	/** The version of the code to which `result` or `failure` belongs. */
	const [shown, setShown] = useState<Attempt | null>(null);
	const [result, setResult] = useState<Result | null>(null);
	const [failure, setFailure] = useState<Failure | null>(null);
	const latest = useRef<Attempt>({ code, language });
	latest.current = { code, language };
	const isLatest = (attempt: Attempt): boolean => attempt.code === latest.current.code && attempt.language === latest.current.language;
	const runner = useMemo(() => {
		const show = (outcome: Result | Failure, attempt: Attempt): void => {
			if (!isLatest(attempt)) return;
			setShown(attempt);
			setFailure(outcome.type === "result" ? null : outcome);
			if (outcome.type !== "result") return onFailure?.(describeFailure(outcome));
			setResult(outcome);
			onResult?.(outcome, attempt);
		};
		return new Runner((outcome, attempt) => {
			setTimeout(() => show(outcome, attempt), outcome.type === "load-error" ? LOAD_ERROR_DELAY_MS : 0);
		});
	}, []);
	useEffect(() => () => runner.close(), []);
	useEffect(() => {
		const debounceTimer = setTimeout(() => runner.run({ code, language }), DEBOUNCE_MS);
		return () => clearTimeout(debounceTimer);
	}, [code, language]);
	return { isBusy: shown === null || !isLatest(shown), result, failure };
}

export function Exercise({ intro = DEFAULT_INTRO, nextStep = DEFAULT_NEXT_STEP, ...callbacks }: ExerciseProps) {
	const redraw = useRedraw();
	const { language } = currentDrafts();
	const code = currentDrafts()[language];
	const { isBusy, result, failure } = useRun({ code, language }, callbacks);
	const updateDrafts = (changes: Partial<Drafts>): void => {
		saveDrafts({ ...currentDrafts(), ...changes });
		redraw();
	};
	const setCode = (text: string): void => updateDrafts({ [language]: text });

	const { start, firstGapLine, mistakes } = FUNCTIONS[language];
	const loadExample = ({ currentTarget: menu }: { currentTarget: HTMLSelectElement }): void => {
		if (menu.value === "start") setCode(start);
		else setCode(menu.value === "solved" ? solutionOf(language) : withMistake(language, Number(menu.value)));
		menu.value = "";
	};
	const hint = isUnedited(code, language) ? `Remove the ${language === "js" ? "//" : "#"} in line ${firstGapLine}.` : "";
	const [title, caption] = result === null ? ["Twelve nodes, one function", "One moment ..."] : headlineOf(result, hint);
	const verdicts = failure === null ? (result?.verdicts ?? []) : [];
	const error = failure === null ? result?.errors[0] : undefined;
	const isSolved = error === undefined && verdicts.length > 0 && verdicts.every(({ status }) => status === "holds");
	const errorLine = failure?.type === "load-error" ? failure.line : (error?.line ?? null);
	return (
		<main class={classes("exercise", (isBusy || failure !== null) && "outdated")} aria-busy={isBusy}>
			<header>
				{intro}
				<div role="status">
					<h1>{title}</h1>
					<p class="caption">{caption}</p>
				</div>
			</header>
			<NetworkPlayer trace={result?.trace ?? null} label={`${title} ${caption}`} />
			<section class="verdict">
				<Rules verdicts={verdicts} codeAfterStep={(rule) => applyStep(code, language, rule)} onStep={setCode} />
				{isSolved && (
					<div class="next">
						{nextStep}
						<SaveFunction code={code} language={language} />
					</div>
				)}
			</section>
			<section class="code" aria-label="Your function">
				<div class="wrap">
					<span role="group" aria-label="Language">
						{(Object.keys(LANGUAGES) as Language[]).map((option) => (
							<button key={option} aria-pressed={option === language} onClick={() => updateDrafts({ language: option })}>
								{LANGUAGES[option]}
							</button>
						))}
					</span>
					<select aria-label="Examples" value="" onChange={loadExample}>
						<option value="">Try a function that ...</option>
						{mistakes.map(([name], index) => (
							<option key={name} value={index}>
								{name}
							</option>
						))}
						<option value="solved">is correct</option>
						<option value="start">has gaps (start over)</option>
					</select>
				</div>
				<Editor key={language} code={code} language={language} errorLine={errorLine} onInput={setCode} />
				<p id="code-error" class="bad" role="status">
					{failure !== null ? describeFailure(failure) : error && describeError(error)}
				</p>
				<Reference language={language} />
			</section>
		</main>
	);
}

/** Virtual time passes this many times faster than real time. */
const PLAYBACK_SPEED = 4;
/** The moment that is shown first to users who prefer reduced motion. By then the function has had an effect. */
const STILL_TIME_MS = 12_000;

/** Plays the trace in a loop. An invisible slider on top of the timeline lets the user seek. */
function NetworkPlayer({ trace, label }: { readonly trace: Trace | null; readonly label: string }) {
	const network = useRef<HTMLCanvasElement>(null);
	const timeline = useRef<HTMLCanvasElement>(null);
	const [isPlaying, setPlaying] = useState(() => !prefersReducedMotion());
	const [time, setTime] = useState(isPlaying ? 0 : STILL_TIME_MS);
	// Makes the component render again when its width changes.
	const { box } = useDrawingSize();
	const advance = (elapsedMs: number): void => setTime((current) => (current + elapsedMs * PLAYBACK_SPEED) % DURATION_MS);
	useAnimationFrames(isPlaying && trace !== null, advance);
	const seek = (event: { currentTarget: HTMLInputElement }): void => {
		setPlaying(false);
		setTime(event.currentTarget.valueAsNumber);
	};
	useLayoutEffect(() => {
		if (trace === null) return;
		drawNetwork(network.current!, trace, time);
		drawTimeline(timeline.current!, trace, time);
	});
	return (
		<section class="network" aria-label="The network">
			<canvas ref={network} class="nodes" role="img" aria-label={label} />
			<div ref={box} class="timeline">
				<canvas ref={timeline} aria-hidden="true" />
				<input type="range" max={DURATION_MS} step="50" value={time} aria-label="Time" onInput={seek} />
			</div>
			<div class="wrap">
				<button onClick={() => setPlaying(!isPlaying)}>{isPlaying ? "Pause" : "Play"}</button>
				<span class="small">
					Each node shows the exponent p of its largest prime 2ᵖ − 1, in the colour of the finder. Below: how far each prime spread.
				</span>
			</div>
		</section>
	);
}

interface RulesProps {
	/** Empty while there is no result. */
	readonly verdicts: readonly Verdict[];
	/** Returns the code with the fix for this rule (counted from 1) applied; null if there is no such fix. */
	readonly codeAfterStep: (rule: number) => string | null;
	readonly onStep: (code: string) => void;
}

/** The checklist. A rule that fails has an explanation, and only the first of these is expanded. */
function Rules({ verdicts, codeAfterStep, onStep }: RulesProps) {
	const firstFailing = verdicts.findIndex(({ status }) => status === "fails");
	return (
		<fieldset class="rules">
			<legend>Rules</legend>
			{RULES.map(({ text }, index) => {
				const { status, reason, messages } = verdicts[index] ?? NOT_CHECKED;
				const fixedCode = status === "fails" ? codeAfterStep(index + 1) : null;
				return (
					<div key={text} class={status}>
						<label>
							<input
								type="checkbox"
								checked={status === "holds"}
								aria-readonly="true"
								aria-describedby={status === "fails" ? `reason-${index}` : undefined}
								onClick={(event) => event.preventDefault()}
							/>
							{text}
						</label>
						{status === "fails" && (
							<details open={index === firstFailing}>
								<summary id={`reason-${index}`}>{`But ${reason}.`}</summary>
								<Messages messages={messages} reason={reason} />
								{fixedCode !== null && <button onClick={() => onStep(fixedCode)}>Do this step for me</button>}
							</details>
						)}
					</div>
				);
			})}
		</fieldset>
	);
}

/** The messages of a failed check. Fields that the reason mentions are highlighted. */
function Messages({ messages, reason }: Pick<Verdict, "messages" | "reason">) {
	return (
		<ul>
			{messages.map(({ from, to, type, fields }, index) => (
				<li key={index} class="wrap">
					<b>{`${from} \u2192 ${to}`}</b>
					<span class={reason.includes("msg_type") ? "bad" : undefined}>{type}</span>
					{fields.map(([name, value]) => (
						<span key={name} class={reason.includes(name) ? "bad" : undefined}>
							{name} {value}
						</span>
					))}
				</li>
			))}
		</ul>
	);
}

/** Explains how to run a real node with the function. */
function SaveFunction({ code, language }: { readonly code: string; readonly language: Language }) {
	const { isCopied, copy } = useClipboard();
	const file = `respond.${language}`;
	const dataUrl = `data:text/plain,${encodeURIComponent(code)}`;
	return (
		<>
			<p>
				It works in real nodes, too. <a href={dataUrl} download={file}>{`Save it as ${file}`}</a>, or{" "}
				<button class="plain" onClick={() => copy(code)}>
					{isCopied ? "copied" : "copy it"}
				</button>
				, and join the network of <code>npm start</code>:
			</p>
			<code>{`node bin/gimps-node.js --port 5050 --peers 5001 --respond ${file}`}</code>
		</>
	);
}

type Definition = readonly [name: string, meaning: string];
const MESSAGE_FIELDS: readonly Definition[] = [
	["msg_type", "PING, PONG or PRIME"],
	["msg_id", "the number that its originator gave it"],
	["msg_forwarder", "the node that sent this copy"],
	["msg_originator", "the node that created the message: the finder of a PRIME"],
	["ttl", "how many more times it may be forwarded"],
	["data", "for a PRIME the exponent: 31 stands for 2\u00b3\u00b9 \u2212 1"],
];
const REFERENCE: Readonly<Record<Language, readonly Definition[]>> = {
	js: [
		...MESSAGE_FIELDS.map(([name, meaning]): Definition => [`message.${name}`, meaning]),
		["state.id, state.peers", "your own id, and those of your peers"],
		["state.biggest_prime", "the largest exponent that you know; biggest_prime_sender found it"],
		["state.hasSeen(message)", "whether you have already remembered it, or created it yourself"],
		['{ do: "hear", peer }', "this peer is alive; a new one joins your list"],
		['{ do: "remember" }', "from now on hasSeen(message) is true"],
		['{ do: "believe", exponent, sender }', "accept this prime, with the sender as its finder"],
		['{ do: "send", to, message }', "to is a list of peers"],
	],
	py: [
		...MESSAGE_FIELDS,
		["MY_PORT", "your own id"],
		["STATE", 'a dictionary with "peers", "biggest_prime" and "biggest_prime_sender"'],
		["RECEIVED_MESSAGES", "a set for the messages that you have seen"],
		["update_last_heard_from(peer)", "this peer is alive; a new one joins your list"],
		["send_message_to(peer, message, forwarded)", "forwarded: whether it is a copy of another node's message"],
	],
};

function Reference({ language }: { readonly language: Language }) {
	return (
		<details class="reference">
			<summary>What the function receives, and what it can do</summary>
			<dl>
				{REFERENCE[language].map(([name, meaning]) => (
					<div key={name}>
						<dt>
							<code>{name}</code>
						</dt>
						<dd>{meaning}</dd>
					</div>
				))}
			</dl>
		</details>
	);
}
