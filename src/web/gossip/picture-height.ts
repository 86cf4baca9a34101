// The height of the gossip view's pictures. They shrink in a short window, so that the controls below them stay on the
// first screen. All lengths are in SVG units (see useDrawingSize()).
import { network } from "../model/network.ts";

const MIN_HEIGHT = 320;
const MAX_HEIGHT = 480;
/** The height needed by the header, captions and controls. The class view has fewer of them. */
const OTHER_PARTS = { usual: 350, inClass: 275 };

export function pictureHeight(windowHeight: number): number {
	const left = windowHeight - (network.isClass ? OTHER_PARTS.inClass : OTHER_PARTS.usual);
	return Math.max(MIN_HEIGHT, Math.min(MAX_HEIGHT, left));
}
