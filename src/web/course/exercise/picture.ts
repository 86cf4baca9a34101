// Draws a Trace (the recording of a simulated network) on a canvas at one moment of virtual time: the exercise's nodes
// as a ring with their names and links, and the many nodes of the challenge as a grid.
import { COLOUR_COUNT } from "../../common/format.ts";
import { interpolate, NARROW_WIDTH, type Point } from "../../common/ui.tsx";
import { FIRST_ID, isOffline, NODE_COUNT, type Trace } from "../../../teaching/exercise/trace.ts";

/** After an eviction the line to the peer turns red, and fades out over this time. */
const EVICTION_FADE_MS = 2_500;
const FULL_CIRCLE = 2 * Math.PI;
/** Pixels around the ring of nodes, for their names. */
const MARGIN = { x: 82, y: 38 } as const;

export interface Layout {
	/** The centre of each node, in pixels. */
	readonly points: readonly Point[];
	/** The radius of a node. */
	readonly radius: number;
}

const angleOf = (node: number): number => FULL_CIRCLE * (node / NODE_COUNT - 1 / 4);
const colourOf = (node: number): string => `node-${Math.abs(node) % COLOUR_COUNT}`;

export function layoutOf(nodeCount: number, width: number, height: number): Layout {
	const nodes = Array.from({ length: nodeCount }, (_, node) => node);
	if (nodeCount > NODE_COUNT) {
		const side = Math.ceil(Math.sqrt(nodeCount));
		const points = nodes.map((node) => ({
			x: (((node % side) + 0.5) * width) / side,
			y: ((Math.floor(node / side) + 0.5) * height) / side,
		}));
		return { points, radius: (0.42 * Math.min(width, height)) / side };
	}

	const ring = Math.max(0, Math.min(width / 2 - MARGIN.x, height / 2 - MARGIN.y));
	const points = nodes.map((node) => ({
		x: width / 2 + ring * Math.cos(angleOf(node)),
		y: height / 2 + ring * Math.sin(angleOf(node)),
	}));
	return { points, radius: Math.max(12, Math.min(19, ring / 7.5)) };
}

export function drawNetwork(element: HTMLCanvasElement, trace: Trace, time: number): void {
	const canvas = new Canvas(element);
	const layout = layoutOf(trace.nodeCount, canvas.width, canvas.height);
	const isRing = trace.nodeCount === NODE_COUNT;
	if (isRing) drawPeers(canvas, trace, time, layout);
	drawMessages(canvas, trace, time, layout);
	drawNodes(canvas, trace, time, layout);
	if (isRing) drawNames(canvas, layout);

	if (trace.floodedAt !== null && time >= trace.floodedAt) {
		canvas.text("flooded", { x: canvas.width / 2, y: canvas.height / 2 }, "bad", "700 22px");
	}
}

/** Draws half a line from each node towards each peer on its list, so a full line means that both list each other. */
function drawPeers(canvas: Canvas, trace: Trace, time: number, { points }: Layout): void {
	const latest = new Map(
		trace.peerChanges.filter(({ at }) => at <= time).map((change) => [`${change.node} ${change.peer}`, change]),
	);
	for (const { node, peer, isAdded, at } of latest.values()) {
		// Skip offline nodes, and peers that don't exist: a student's faulty function can add any id.
		if (points[peer] === undefined || isOffline(trace, node, time)) continue;
		canvas.context.globalAlpha = isAdded ? 1 : Math.max(0, 1 - (time - at) / EVICTION_FADE_MS);
		canvas.line(
			points[node]!,
			interpolate(points[node]!, points[peer], 0.5),
			isAdded ? "line-strong" : "bad",
			isAdded ? 1.5 : 2.5,
		);
	}
	canvas.context.globalAlpha = 1;
}

/** Draws the messages in transit. A lost message is red, and vanishes halfway. */
function drawMessages(canvas: Canvas, { messages }: Trace, time: number, { points, radius }: Layout): void {
	for (const { sentAt, arrivesAt, from, to, message, isLost } of messages) {
		const progress = (time - sentAt) / (arrivesAt - sentAt);
		if (progress < 0 || progress > (isLost ? 0.5 : 1)) continue;
		const point = interpolate(points[from]!, points[to]!, progress);
		if (isLost) {
			canvas.disc(point, 2.2, "bad");
		} else if (message.msg_type === "PRIME") {
			canvas.disc(point, radius / 3.3, colourOf(message.msg_originator - FIRST_ID), "ground", 1);
		} else {
			canvas.disc(point, 2.2, "muted");
		}
	}
}

/** Draws the nodes. Each shows the exponent of its largest prime, in the colour of the node that it credits. */
function drawNodes(canvas: Canvas, trace: Trace, time: number, { points, radius }: Layout): void {
	const latest = new Map(trace.largestPrimes.filter(({ at }) => at <= time).map((entry) => [entry.node, entry]));
	for (const [node, point] of points.entries()) {
		const largest = latest.get(node);
		const ownColour = points.length === NODE_COUNT ? colourOf(node) : "ink-soft";
		const colour = largest === undefined ? ownColour : colourOf(largest.finder);
		const exponent = largest?.exponent ?? 2;
		const font = `600 ${radius * (exponent > 999 ? 0.72 : 0.92)}px`;

		canvas.context.globalAlpha = isOffline(trace, node, time) ? 0.2 : 1;
		canvas.disc(point, radius, largest === undefined ? "surface" : colour, colour, radius / 6);
		canvas.text(String(exponent), { ...point, y: point.y + 1 }, largest === undefined ? colour : "ground", font);
	}

	canvas.context.globalAlpha = 1;
}

/** Draws each node's name outside the ring. */
function drawNames(canvas: Canvas, { points, radius }: Layout): void {
	const font = canvas.width < NARROW_WIDTH ? "12px" : "14px";
	for (const [node, { x, y }] of points.entries()) {
		const dx = Math.cos(angleOf(node));
		const point = { x: x + (radius + 8) * dx, y: y + (radius + 11) * Math.sin(angleOf(node)) };
		const sideAlign = dx < 0 ? "right" : "left";
		canvas.text(String(FIRST_ID + node), point, "ink", font, Math.abs(dx) < 0.2 ? "center" : sideAlign);
	}
}

/**
 * Clears a canvas, scales it for the screen's pixel density, and draws on it. A colour is the name of one of the page's
 * CSS variables, such as "bad".
 */
class Canvas {
	readonly context: CanvasRenderingContext2D;
	readonly width: number;
	readonly height: number;
	readonly #style = getComputedStyle(document.documentElement);

	constructor(element: HTMLCanvasElement) {
		this.width = element.clientWidth;
		this.height = element.clientHeight;

		const scale = Math.min(devicePixelRatio, 2);
		const size = { width: Math.round(this.width * scale), height: Math.round(this.height * scale) };
		if (element.width !== size.width || element.height !== size.height) Object.assign(element, size);
		this.context = element.getContext("2d")!;
		this.context.setTransform(scale, 0, 0, scale, 0, 0);
		this.context.clearRect(0, 0, this.width, this.height);
		this.context.textBaseline = "middle";
	}

	colour(name: string): string {
		return this.#style.getPropertyValue(`--${name}`);
	}

	line(from: Point, to: Point, colour: string, lineWidth: number): void {
		const context = Object.assign(this.context, { strokeStyle: this.colour(colour), lineWidth });
		context.beginPath();
		context.moveTo(from.x, from.y);
		context.lineTo(to.x, to.y);
		context.stroke();
	}

	disc({ x, y }: Point, radius: number, colour: string, borderColour = colour, lineWidth = 0): void {
		const context = Object.assign(this.context, {
			fillStyle: this.colour(colour),
			strokeStyle: this.colour(borderColour),
			lineWidth,
		});
		context.beginPath();
		context.arc(x, y, radius, 0, FULL_CIRCLE);
		context.fill();
		if (lineWidth > 0) context.stroke();
	}

	text(text: string, { x, y }: Point, colour: string, font: string, textAlign: CanvasTextAlign = "center"): void {
		const context = Object.assign(this.context, {
			fillStyle: this.colour(colour),
			font: `${font} system-ui, sans-serif`,
			textAlign,
		});
		context.fillText(text, x, y);
	}
}
