// The real network of a class, as one student sees it: all nodes in a ring, with the student's own at the top. It asks
// the teacher's program for the picture only while it is shown.
import { useEffect, useState } from "preact/hooks";
import type { ClassNetwork } from "../../../teaching/classroom/messages.ts";
import { joinNames, plural, truncate } from "../../common/format.ts";
import { classes, Mersenne } from "../../common/ui.tsx";

const REFRESH_INTERVAL_MS = 3_000;
/** The size of the picture and the radius of the ring, in SVG units. */
const WIDTH = 460;
const HEIGHT = 310;
const RADIUS = 120;
/** The largest network whose picture has room for names. The caption names the student's neighbours in any case. */
const MAX_NODES_WITH_NAMES = 16;

function useClassNetwork(): ClassNetwork | null {
	const [network, setNetwork] = useState<ClassNetwork | null>(null);
	useEffect(() => {
		const load = async (): Promise<void> => {
			const response = await fetch("class/network", { signal: AbortSignal.timeout(3 * REFRESH_INTERVAL_MS) });
			setNetwork((await response.json()) as ClassNetwork);
		};
		// Ignore failures here: the student's status line already reports a class that cannot be reached.
		const refresh = (): void => {
			if (!document.hidden) load().catch(() => {});
		};
		refresh();
		const timer = setInterval(refresh, REFRESH_INTERVAL_MS);
		return () => clearInterval(timer);
	}, []);
	return network;
}

/** Draws the class's network as a ring. `id` is the student's node; null until the class has admitted it. */
export function StudentNetwork({ id }: { readonly id: number | null }) {
	const network = useClassNetwork();
	if (network === null) return <p class="soft">Waiting for the class ...</p>;

	const { nodes, links, record } = network;
	const isOwn = (link: readonly number[]): boolean => id !== null && link.includes(id);
	const linkedIds = new Set(links.filter(isOwn).flat());
	const neighbours = nodes.filter((node) => node.id !== id && linkedIds.has(node.id));
	const ownIndex = nodes.findIndex((node) => node.id === id);
	const angles = new Map(
		nodes.map((node, index) => [node.id, (2 * Math.PI * (index - Math.max(0, ownIndex))) / nodes.length]),
	);
	const pointOf = (node: number, radius = RADIUS) => ({
		x: radius * Math.sin(angles.get(node)!),
		y: -radius * Math.cos(angles.get(node)!),
	});

	const pathOf = (shown: ClassNetwork["links"]): string =>
		shown
			.filter((link) => link.every((end) => angles.has(end)))
			.map(([a, b]) => `M${pointOf(a).x} ${pointOf(a).y}L${pointOf(b).x} ${pointOf(b).y}`)
			.join("");

	const hasNames = nodes.length <= MAX_NODES_WITH_NAMES;
	const nodeRadius = Math.min(9, (2.4 * RADIUS) / nodes.length);
	const drawNode = (node: ClassNetwork["nodes"][number]) => {
		const isSelf = node.id === id;
		const { x, y } = pointOf(node.id);
		const label = pointOf(node.id, RADIUS + 17);
		const sideAnchor = x < 0 ? "end" : "start";
		return (
			<g key={node.id} class={classes(isSelf && "own", node.largest === record?.exponent && "informed")}>
				<title>{node.name}</title>
				<circle cx={x} cy={y} r={isSelf ? nodeRadius + 3 : nodeRadius} />
				{(isSelf || hasNames) && (
					<text x={label.x} y={label.y + (isSelf ? 0 : 6)} text-anchor={Math.abs(x) < 1 ? "middle" : sideAnchor}>
						{isSelf ? "you" : truncate(node.name, 10)}
					</text>
				)}
			</g>
		);
	};

	return (
		<figure class={classes("class-network", !hasNames && "large")}>
			<svg
				viewBox={`${-WIDTH / 2} ${-HEIGHT / 2} ${WIDTH} ${HEIGHT}`}
				role="img"
				aria-label="The nodes in the class and their links"
			>
				<path d={pathOf(links.filter((link) => !isOwn(link)))} />
				<path class="own" d={pathOf(links.filter(isOwn))} />
				{nodes.map(drawNode)}
			</svg>
			<figcaption class="small">
				{`The class has ${plural(nodes.length, "node")}. `}
				{neighbours.length === 0
					? "Yours has no links yet."
					: `Yours is linked to ${joinNames(neighbours.map(({ name }) => name))}.`}
				{record !== null && (
					<>
						{` ${record.finder} found `}
						<Mersenne exponent={record.exponent} />, which the filled nodes have accepted.
					</>
				)}
			</figcaption>
		</figure>
	);
}
