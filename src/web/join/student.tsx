// The page of a student in a class: the exercise, in which they write the function `respond`. Each version that can be run is also given to their real
// node in the class's network.
import { useMemo } from "preact/hooks";
import { useRedraw } from "../common/ui.tsx";
import { Exercise } from "../exercise/exercise.tsx";
import { loadInterpreter } from "../exercise/python-files.ts";
import { StudentNode } from "./student-node.ts";

export function Student({ name, kernel }: { readonly name: string; readonly kernel: ArrayBuffer }) {
	const node = useMemo(() => new StudentNode(name, kernel), []);
	node.onChange = useRedraw();
	const status = node.isConnected ? `You are node ${node.id} of the class.` : "Your node is connecting to the class.";
	const intro = (
		<p class="soft" role="status">
			<b>{name}</b>. {status} {node.error !== "" && `But ${node.error}.`} Your node handles its messages with your function{" "}
			<code>respond</code>, and so do the nodes in this picture.
		</p>
	);
	return (
		<Exercise
			intro={intro}
			nextStep={null}
			onFailure={(reason) => node.reportFailure(reason)}
			onResult={({ grade }, { code, language }) =>
				void loadInterpreter(language).then((python) => node.setFunction({ code, python, grade }))
			}
		/>
	);
}
