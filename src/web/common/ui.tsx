// Small components, hooks and rendering helpers that several views and pages share.
import type { ComponentChild } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { formatInt } from "./format.ts";

/** Pictures that are narrower than this use more compact labels. */
export const NARROW_WIDTH = 480;
/** At this font size of the root element, one SVG unit is one pixel. */
const BASE_FONT_PX = 15;
/**
 * The cap on the time that one animation frame may advance, so that an animation in a hidden tab resumes where it was.
 */
const MAX_FRAME_MS = 100;
const DRAW_INTERVAL_MS = 400;
/**
 * If rendering takes longer than this, the page is redrawn only once a second. The threshold is low because the
 * browser's layout and painting then take several times longer still.
 */
const SLOW_DRAW_MS = 5;

/** Shows the number 2^p - 1, with a spoken form for screen readers. */
export function Mersenne({ exponent }: { readonly exponent: number }) {
	return (
		<span class="mersenne">
			<span aria-hidden="true">
				2<sup>{formatInt(exponent)}</sup>
				{" \u2212 1"}
			</span>
			<span class="sr-only">{`two to the power of ${formatInt(exponent)}, minus 1`}</span>
		</span>
	);
}

export function TableHead({ names }: { readonly names: readonly string[] }) {
	const cells = names.map((name) => <th scope="col">{name}</th>);
	return (
		<thead>
			<tr>{cells}</tr>
		</thead>
	);
}

interface ActionMenuProps {
	readonly label: string;
	readonly placeholder: string;
	readonly actions: readonly { readonly id: string; readonly text: string; readonly run: () => void }[];
}

/** A menu whose choice acts immediately. An arrow key or a letter would choose in a closed menu, so it opens it. */
export function ActionMenu({ label, placeholder, actions }: ActionMenuProps) {
	const onKeyDown = (event: KeyboardEvent & { readonly currentTarget: HTMLSelectElement }): void => {
		const isShortcut = event.altKey || event.ctrlKey || event.metaKey;
		if (isShortcut || event.target !== event.currentTarget || !/^(Arrow.*|Page.*|Home|End|\S)$/.test(event.key)) return;
		event.preventDefault();
		if ("showPicker" in event.currentTarget) event.currentTarget.showPicker();
	};
	const onChange = ({ currentTarget: menu }: { readonly currentTarget: HTMLSelectElement }): void => {
		actions.find(({ id }) => id === menu.value)?.run();
		menu.value = "";
	};
	return (
		<select aria-label={label} onKeyDown={onKeyDown} onChange={onChange}>
			<option value="">{placeholder}</option>
			{actions.map(({ id, text }) => (
				<option key={id} value={id}>
					{text}
				</option>
			))}
		</select>
	);
}

/** Caches what `draw` renders until the cache key `stamp` changes, which keeps a page with many elements fast. */
export function Memo({ stamp, draw }: { readonly stamp: string; readonly draw: () => ComponentChild }) {
	return <>{useMemo(draw, [stamp])}</>;
}

/** Joins CSS class names, and skips those whose condition is false. */
export function classes(...names: readonly (string | false | undefined)[]): string {
	return names.filter(Boolean).join(" ");
}

export type Point = { readonly x: number; readonly y: number };

/** Returns the point at this fraction of the way from a to b. */
export function interpolate(a: Point, b: Point, fraction: number): Point {
	return { x: a.x + (b.x - a.x) * fraction, y: a.y + (b.y - a.y) * fraction };
}

/** Returns a function that renders the component again, for data that lives outside of Preact's state. */
export function useRedraw(): () => void {
	const [, setState] = useState({});
	return () => setState({});
}

/**
 * Sizes an SVG picture to fill the width of its container, and to scale with the font on large screens. Attach `box` to
 * the container, and spread `svgSize(height)` into the svg element. `width` and `height` are in SVG units; `width` is 0
 * in the first rendering.
 */
export function useDrawingSize() {
	const box = useRef<HTMLDivElement>(null);
	const [{ widthPx, zoom }, setSize] = useState({ widthPx: 0, zoom: 1 });
	// A layout effect runs before the browser paints, so the page never appears without its pictures.
	useLayoutEffect(() => {
		const measure = (): void => {
			const fontPx = Number.parseFloat(getComputedStyle(document.documentElement).fontSize);
			setSize({ widthPx: box.current!.clientWidth, zoom: fontPx / BASE_FONT_PX });
		};
		measure();
		const observer = new ResizeObserver(measure);
		observer.observe(box.current!);
		return () => observer.disconnect();
	}, []);

	const width = widthPx / zoom;
	const svgSize = (height: number) => ({ width: widthPx, height: height * zoom, viewBox: `0 0 ${width} ${height}` });
	return { box, width, windowHeight: document.documentElement.clientHeight / zoom, svgSize };
}

/** Listens to these events of the window while the component is shown. It keeps its first `listener`. */
export function useWindowEvents<Type extends keyof WindowEventMap>(
	types: readonly Type[],
	listener: (event: WindowEventMap[Type]) => void,
): void {
	useEffect(() => {
		const listening = new AbortController();
		for (const type of types) addEventListener(type, listener, { signal: listening.signal });
		return () => listening.abort();
	}, []);
}

export function prefersReducedMotion(): boolean {
	return matchMedia("(prefers-reduced-motion: reduce)").matches;
}

/**
 * While `isRunning`, calls `onFrame` before each frame that the browser paints. It keeps the `onFrame` that it had when
 * `isRunning` became true.
 */
export function useAnimationFrames(isRunning: boolean, onFrame: (elapsedMs: number) => void): void {
	useEffect(() => {
		if (!isRunning) return undefined;
		let previous = performance.now();
		const run = (now: number): void => {
			onFrame(Math.min(MAX_FRAME_MS, Math.max(0, now - previous)));
			previous = now;
			frame = requestAnimationFrame(run);
		};
		let frame = requestAnimationFrame(run);
		return () => cancelAnimationFrame(frame);
	}, [isRunning]);
}

/**
 * Returns a function that schedules a call of `draw`. Frequent requests are combined, and a hidden page is not drawn.
 */
export function throttle(draw: () => void): () => void {
	let isScheduled = false;
	let earliest = 0;
	const run = () => {
		isScheduled = false;
		const start = performance.now();
		draw();
		const isSlow = performance.now() - start > SLOW_DRAW_MS;
		earliest = start + (isSlow ? 1_000 : DRAW_INTERVAL_MS);
	};
	return () => {
		if (isScheduled) return;
		isScheduled = true;
		setTimeout(() => requestAnimationFrame(run), Math.max(0, earliest - performance.now()));
	};
}
