// The picture on a visitor's phone: their own node in the centre, its neighbours around it, and further out some nodes
// that it reaches only indirectly.
import { truncate } from "../common/format.ts";
import type { BrowserNode } from "./browser-node.ts";
import type { PassingBroadcast } from "./passing-broadcast.ts";

const WIDTH = 360;
const HEIGHT = 270;
const CENTRE_X = WIDTH / 2;
const CENTRE_Y = HEIGHT / 2 - 6;
const OWN_RADIUS = 42;
/** The maximum number of indirectly connected nodes to draw. More would overlap on a phone's screen. */
const MAX_DISTANT_NODES = 12;
const MAX_NAME_LENGTH = 12;

/**
 * Spaces the nodes evenly on an ellipse, clockwise from the top. `offset` rotates them by this fraction of the space
 * between two.
 */
function placeOnEllipse(ids: readonly number[], radiusX: number, radiusY: number, offset: number) {
	return ids.map((id, index) => {
		const angle = (2 * Math.PI * (index + offset)) / ids.length - Math.PI / 2;
		return { id, x: CENTRE_X + radiusX * Math.cos(angle), y: CENTRE_Y + radiusY * Math.sin(angle) };
	});
}

interface NeighboursProps {
	readonly node: BrowserNode;
	/** The broadcast to show, if any. The nodes that are known to have it are highlighted. */
	readonly broadcast: PassingBroadcast | null;
}

export function Neighbours({ node, broadcast }: NeighboursProps) {
	const peers = node.status.peers.toSorted((a, b) => a - b);
	const innerPoints = placeOnEllipse(peers, 92, 84, 0.5);
	const distant = node.distantNodes.slice(0, MAX_DISTANT_NODES);
	// Rotate the outer ring so that no node sits at the very bottom, where a neighbour's name may be drawn.
	const outerPoints = placeOnEllipse(distant, 152, 112, distant.length % 2 === 0 ? 0.5 : 0);
	const isInformed = (id: number): boolean =>
		broadcast !== null && (broadcast.from === id || broadcast.sentTo.includes(id));
	const label =
		innerPoints.length === 0
			? "no neighbours yet"
			: `connected to ${innerPoints.map(({ id }) => node.nameOf(id)).join(", ")}`;

	// The name goes above or below the node, whichever faces away from the centre.
	const drawNode = ({ id, x, y }: (typeof innerPoints)[number], radius: number, className: string) => (
		<g key={id} class={className}>
			<circle cx={x} cy={y} r={radius} />
			<text x={x} y={y < CENTRE_Y ? y - radius - 5 : y + radius + 14}>
				{truncate(node.nameOf(id), MAX_NAME_LENGTH)}
			</text>
		</g>
	);

	return (
		<svg class="neighbours" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="img" aria-label={`Your node, ${label}`}>
			{innerPoints.map(({ id, x, y }) => (
				<line class={isInformed(id) ? "informed" : undefined} x1={CENTRE_X} y1={CENTRE_Y} x2={x} y2={y} />
			))}
			{outerPoints.map((point) => drawNode(point, 5, "distant"))}
			{innerPoints.map((point) => drawNode(point, 12, isInformed(point.id) ? "informed" : ""))}
			<g class={broadcast === null ? "own" : "own informed"}>
				<circle cx={CENTRE_X} cy={CENTRE_Y} r={OWN_RADIUS} />
				<text x={CENTRE_X} y={CENTRE_Y + 1}>
					{truncate(node.name, MAX_NAME_LENGTH)}
				</text>
				<text class="you" x={CENTRE_X} y={CENTRE_Y + 17}>
					you
				</text>
			</g>
		</svg>
	);
}
