// The buttons on a node's card (cards.tsx). Sleep, Wake up and Reset are commands to the node itself; Kill, Start and
// cutting a link go to its cluster.
import { ActionMenu } from "../common/ui.tsx";
import { type SendCommand, useCommands } from "../model/commands.ts";
import { network } from "../model/network.ts";
import type { NodeRecord } from "../model/node-record.ts";
import { serverUrl } from "../common/server-url.ts";

export function NodeButtons({ node }: { readonly node: NodeRecord }) {
	const { send, error } = useCommands();
	const { id, name, state, isReachable } = node;
	if (id === null) return null;

	const sendToNode = async (command: string): Promise<void> => {
		if ((await send(`${id}/${command}`)) === null) return;
		// Fetches the new state, so that the effect shows before the node's next event.
		const response = await fetch(serverUrl(`${id}/state`)).catch(() => null);
		if (response?.ok === true) network.apply("state", { node: node.index, state: await response.json() });
		network.onChange();
	};

	const button = (text: string, onClick: () => Promise<unknown>, isDisabled = false) => (
		<button disabled={isDisabled} onClick={() => void onClick()}>
			{text}
			<span class="sr-only"> {name}</span>
		</button>
	);

	const isAwake = state?.awake ?? true;
	const process = network.processOf(node);
	const isRunning = process?.pid != null;
	return (
		<>
			{button(isAwake ? "Sleep" : "Wake up", () => sendToNode(isAwake ? "sleep" : "wake_up"), isReachable !== true)}
			{button("Reset", () => sendToNode("reset"), isReachable !== true)}
			{process !== undefined &&
				button(isRunning ? "Kill" : "Start", () => send(`cluster/${isRunning ? "kill" : "start"}/${id}`))}
			{network.cluster !== null && <CutMenu id={id} name={name} send={send} />}
			{error !== null && (
				<p role="alert" class="bad">
					{error}
				</p>
			)}
		</>
	);
}

/** Cuts or restores the link to another node of the cluster. A cut also prevents two nodes from connecting later. */
function CutMenu({ id, name, send }: { readonly id: number; readonly name: string; readonly send: SendCommand }) {
	const others = network.nodes.filter((other) => other.id !== null && other.id !== id);
	const actions = others.map((other) => {
		const [verb, command] = network.isCut(id, other.id!) ? ["Restore", "mend"] : ["Cut", "cut"];
		const path = `cluster/${command}/${id}/${other.id}`;
		return { id: path, text: `${verb} the link to ${other.name}`, run: () => void send(path) };
	});
	return <ActionMenu label={`Cut or restore a link to ${name}`} placeholder="Cut link" actions={actions} />;
}
