// The exercise page during a class, where a student writes the function `respond`. Each version that can be run is also
// given to their real node in the class's network, unless the student only looks at one that is worse.
import { useEffect, useMemo, useState } from "preact/hooks";
import { MAX_NAME_LENGTH } from "../../../common/visitor-name.ts";
import { splitBrowserKey } from "../../../teaching/classroom/messages.ts";
import { useRedraw } from "../../common/ui.tsx";
import { Moved } from "../../join/stopped.tsx";
import { drafts } from "../exercise/drafts.ts";
import { Exercise } from "../exercise/exercise.tsx";
import type { Result } from "../../../teaching/exercise/evaluate.ts";
import type { Task } from "../../../teaching/exercise/functions.ts";
import { loadInterpreter } from "../exercise/python-files.ts";
import type { Attempt } from "../exercise/runner.ts";
import { StudentNetwork } from "./student-network.tsx";
import { StudentNode } from "./student-node.ts";
import { readSource } from "./student-worker.ts?worker&inline";
import { WorkerFrame } from "../exercise/worker-frame.ts";
import "./student.css";

interface StudentProps {
	readonly name: string;
	readonly kernel: ArrayBuffer;
	/** Gets the name under which this browser first knew the student. It never changes, unlike `shownName`. */
	readonly onRecognized: (firstName: string, shownName: string) => void;
}

export function Student(props: StudentProps) {
	const node = useMemo(() => joinClass(props), []);
	node.onChange = useRedraw();
	// A visit always starts with the exercise. The student's node keeps running the exercise's function during the
	// challenge.
	const [task, setTask] = useState<Task>("exercise");
	// Only the exercise gives the node a function, in place of one that has given way.
	useEffect(() => setTask("exercise"), [node.dropCount]);
	if (node.hasMoved) return <Moved />;

	return (
		<Exercise
			task={task}
			intro={
				<>
					<Status node={node} />
					{task === "challenge" && <button onClick={() => setTask("exercise")}>Back to the exercise</button>}
				</>
			}
			nextStep={<button onClick={() => setTask("challenge")}>Continue to the challenge</button>}
			onScore={(messages) => node.reportScore(messages)}
			isClass
			classNetwork={<StudentNetwork id={node.id} />}
			onFailure={(reason, isHang) => node.reportFailure(reason, isHang)}
			onResult={(result, attempt) => void giveToNode(node, result, attempt)}
		/>
	);
}

function joinClass({ name, kernel, onRecognized }: StudentProps): StudentNode {
	drafts.openFor(name);
	const node = new StudentNode(name, kernel, (listeners) => WorkerFrame.run(readSource(), listeners));
	node.onWelcome = (welcome) => {
		const { key, name: shownName } = welcome;
		const codeBefore = drafts.code("exercise");
		// The student may have typed the name that the class shows, and not the one under which the drafts are stored.
		const firstName = splitBrowserKey(key).name;
		onRecognized(firstName, shownName);
		drafts.openFor(firstName);
		drafts.addName(shownName);

		drafts.recover(welcome);
		if (drafts.code("exercise") !== codeBefore) node.dropFunction();
		// The class may have been down when the student made this score.
		if (drafts.bestScore !== null) node.reportScore(drafts.bestScore);
	};
	return node;
}

async function giveToNode(node: StudentNode, { grade }: Result, { code, language }: Attempt): Promise<void> {
	const python = await loadInterpreter(language);
	// The class's copy may have replaced this code during its run.
	if (code !== drafts.code("exercise")) return;
	if (drafts.isBrowsing && node.passesMoreThan(grade)) return node.keepFunction();

	drafts.noteRunning(language);
	node.setFunction({ code, python, grade, version: drafts.newVersion() });
}

/** The words that follow the student's name. */
function describeNode({ id, isConnected, isRefused, isRunning, runsShownCode }: StudentNode): string {
	if (isRefused) return " is not in the class.";
	if (id === null) return " is joining the class.";
	if (!isRunning) return isConnected ? `: node ${id} is waiting for a function that runs.` : ":";
	return runsShownCode ? `: your function runs node ${id}.` : `: node ${id} runs another version of your function.`;
}

function Status({ node }: { readonly node: StudentNode }) {
	let problem = node.error === "" ? "" : `${node.error[0]!.toUpperCase()}${node.error.slice(1)}.`;
	// Remind the student to save: at another host, the class does not recognize the browser.
	if (node.id !== null && !node.isConnected && !node.isRefused) {
		problem = "Reconnecting to the class... If the teacher shows a new address, save your code before you open it.";
	}
	const place = drafts.givenWay === drafts.language ? 'in the menu "Try a function that ..."' : "under its language";
	const rename = (): void => {
		const name = prompt(`Your name, in up to ${MAX_NAME_LENGTH} characters`, node.shownName);
		if (name !== null) node.rename(name);
	};
	return (
		<p class="student-status soft">
			<span role="status">
				<b>{node.shownName}</b>
				{describeNode(node)} <span class="bad">{problem}</span>
				{drafts.givenWay !== null && ` The class had newer code. Your older draft is ${place}.`}
			</span>
			{node.isConnected && <button onClick={rename}>Rename</button>}
			<a href="#class">See the class</a>
		</p>
	);
}
