// The exercise page during a class, where a student writes the function `respond`. Each version that can be run is also
// given to their real node in the class's network.
import { useMemo, useState } from "preact/hooks";
import { useRedraw } from "../../common/ui.tsx";
import { Moved } from "../../join/stopped.tsx";
import { Exercise } from "../exercise/exercise.tsx";
import type { Task } from "../../../teaching/exercise/functions.ts";
import { loadInterpreter } from "../exercise/python-files.ts";
import { StudentNetwork } from "./student-network.tsx";
import { StudentNode } from "./student-node.ts";
import "./student.css";

export function Student({ name, kernel }: { readonly name: string; readonly kernel: ArrayBuffer }) {
	const node = useMemo(() => new StudentNode(name, kernel), []);
	node.onChange = useRedraw();
	// A visit always starts with the exercise. The student's node keeps running the exercise's function during the
	// challenge.
	const [task, setTask] = useState<Task>("exercise");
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
			nextStep={<button onClick={() => setTask("challenge")}>Take the challenge</button>}
			onChallenge={() => setTask("challenge")}
			onScore={(messages) => node.reportScore(messages)}
			isClass
			classNetwork={<StudentNetwork id={node.id} />}
			onFailure={(reason) => node.reportFailure(reason)}
			onResult={({ grade }, { code, language }) =>
				void loadInterpreter(language).then((python) => node.setFunction({ code, python, grade }))
			}
		/>
	);
}

function Status({ node }: { readonly node: StudentNode }) {
	let problem = node.error === "" ? "" : `But ${node.error}.`;
	// Remind the student to save: browsers store drafts per origin, so they are not available at a new class address.
	if (node.id !== null && !node.isConnected) {
		problem = "Reconnecting to the class... If the teacher shows a new address, save your code before you open it.";
	}
	return (
		<p class="student-status soft">
			<span role="status">
				<b>{node.shownName}</b>
				{node.id === null ? " is joining the class." : `: your function runs node ${node.id}.`}{" "}
				<span class="bad">{problem}</span>
			</span>
			<a href="#class">See the class</a>
		</p>
	);
}
