// Draws the two canvases of the exercise from a Trace: the network at one moment of virtual time, and the timeline of the whole run below it.
import { defaultName } from "../../common/node-names.ts";
import { interpolate, NARROW_WIDTH, type Point } from "../common/ui.tsx";
import { connectedCounts, DURATION_MS, FIRST_ID, NODE_COUNT, spreadOfPrimes, type Trace } from "./trace.ts";

/** After an eviction the line to the peer turns red, and fades out over this time. */
const EVICTION_FADE_MS = 2_500;
const FULL_CIRCLE = 2 * Math.PI;
/** Pixels around the ring of nodes, for their names. */
const MARGIN = { x: 78, y: 36 } as const;

const angleOf = (node: number): number => FULL_CIRCLE * (node / NODE_COUNT - 1 / 4);

export function drawNetwork(element: HTMLCanvasElement, trace: Trace, time: number): void {
	const canvas = new Canvas(element);
	const centre = { x: canvas.width / 2, y: canvas.height / 2 };
	const radius = Math.min(centre.x - MARGIN.x, centre.y - MARGIN.y);
	if (radius <= 0) return;
	const points = Array.from({ length: NODE_COUNT }, (_, node) => ({
		x: centre.x + radius * Math.cos(angleOf(node)),
		y: centre.y + radius * Math.sin(angleOf(node)),
	}));
	drawPeers(canvas, trace, time, points);
	drawMessages(canvas, trace, time, points);
	drawNodes(canvas, trace, time, points, Math.max(11, Math.min(19, radius / 7.5)));
	// At floodedAt the run was aborted, because the nodes had sent too many messages.
	if (trace.floodedAt !== null && time >= trace.floodedAt) canvas.text("flooded", centre, "bad", "700 22px");
}

/** Draws half a line from each node towards each peer on its list, so a full line means that both list each other. */
function drawPeers(canvas: Canvas, { peerChanges }: Trace, time: number, points: readonly Point[]): void {
	const latest = new Map(peerChanges.filter(({ at }) => at <= time).map((change) => [`${change.node} ${change.peer}`, change]));
	for (const { node, peer, isAdded, at } of latest.values()) {
		canvas.context.globalAlpha = isAdded ? 1 : Math.max(0, 1 - (time - at) / EVICTION_FADE_MS);
		canvas.line(points[node]!, interpolate(points[node]!, points[peer]!, 0.5), isAdded ? "line-strong" : "bad", isAdded ? 1.5 : 2.5);
	}
	canvas.context.globalAlpha = 1;
}

function drawMessages(canvas: Canvas, { messages }: Trace, time: number, points: readonly Point[]): void {
	for (const { sentAt, arrivesAt, from, to, type, originator } of messages) {
		if (sentAt > time || arrivesAt < time) continue;
		const point = interpolate(points[from]!, points[to]!, (time - sentAt) / (arrivesAt - sentAt));
		if (type === "PRIME") canvas.disc(point, 5, `node-${originator}`, "ground", 1.5);
		else canvas.disc(point, 2.2, "muted");
	}
}

/** Each node shows the exponent of its largest prime, and has the colour of the node that it credits with that prime. */
function drawNodes(canvas: Canvas, { largestPrimes }: Trace, time: number, points: readonly Point[], radius: number): void {
	const nameFont = canvas.width < NARROW_WIDTH ? "12px" : "14px";
	for (const [node, { x, y }] of points.entries()) {
		const largest = largestPrimes.findLast((entry) => entry.node === node && entry.at <= time);
		const colour = `node-${largest?.finder ?? node}`;
		canvas.disc({ x, y }, radius, largest === undefined ? "surface" : colour, colour, 2.5);
		const exponent = largest?.exponent ?? 2;
		const font = `600 ${radius * (exponent > 999 ? 0.72 : 0.92)}px`;
		canvas.text(String(exponent), { x, y: y + 1 }, largest === undefined ? colour : "ground", font);
		// The name goes on the outer side of the node.
		const dx = Math.cos(angleOf(node));
		const namePoint = { x: x + (radius + 8) * dx, y: y + (radius + 11) * Math.sin(angleOf(node)) };
		const sideAlign = dx < 0 ? "right" : "left";
		canvas.text(defaultName(FIRST_ID + node), namePoint, "ink", nameFont, Math.abs(dx) < 0.2 ? "center" : sideAlign);
	}
}

/** The grey area is the share of nodes that have peers. Each prime is a pin, whose height is the share of nodes that it reached. */
export function drawTimeline(element: HTMLCanvasElement, trace: Trace, time: number): void {
	const canvas = new Canvas(element);
	const { context, width, height } = canvas;
	const bottom = height - 16;
	const pointAt = (at: number, share: number): Point => ({ x: (at / DURATION_MS) * width, y: bottom - share * (bottom - 8) });
	const steps = connectedCounts(trace);
	context.beginPath();
	for (const [index, { at, count }] of steps.entries()) {
		const topLeft = pointAt(at, count / NODE_COUNT);
		const bottomRight = pointAt(steps[index + 1]?.at ?? trace.floodedAt ?? DURATION_MS, 0);
		context.rect(topLeft.x, topLeft.y, bottomRight.x - topLeft.x, bottomRight.y - topLeft.y);
	}
	context.fillStyle = canvas.colour("line");
	context.fill();
	for (const { at, finder, reached } of spreadOfPrimes(trace)) {
		const top = pointAt(at, reached / (NODE_COUNT - 1));
		canvas.line(pointAt(at, 0), top, `node-${finder}`, 2);
		canvas.disc(top, 3.5, `node-${finder}`);
	}
	for (let at = 0; at < DURATION_MS; at += 10_000)
		canvas.text(`${at / 1_000} s`, { ...pointAt(at, 0), y: height - 6 }, "ink-soft", "11px", at === 0 ? "left" : "center");
	canvas.line(pointAt(time, 0), { ...pointAt(time, 0), y: 0 }, "ink", 2);
}

/** Clears a canvas, scales it for the screen's pixel density, and draws on it. A colour is the name of one of the page's CSS variables, such as "bad". */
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
		this.context.reset();
		this.context.scale(scale, scale);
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
		const context = Object.assign(this.context, { fillStyle: this.colour(colour), strokeStyle: this.colour(borderColour), lineWidth });
		context.beginPath();
		context.arc(x, y, radius, 0, FULL_CIRCLE);
		context.fill();
		if (lineWidth > 0) context.stroke();
	}

	text(text: string, { x, y }: Point, colour: string, font: string, textAlign: CanvasTextAlign = "center"): void {
		const context = Object.assign(this.context, { fillStyle: this.colour(colour), font: `${font} system-ui, sans-serif`, textAlign });
		context.fillText(text, x, y);
	}
}
