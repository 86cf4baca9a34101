// Keeps a page true while the browser translates it. A translator replaces each text node with an element of its own,
// the stand-in. Preact knows only the original node, so it would update, move and remove text that is no longer on the
// page. Here the original's DOM methods are redirected to its stand-in. If Preact changes the text, the original
// returns to the page, where the translator finds it again. A page that nobody translates is not affected.

/** The stand-in of each displaced text node. */
const standIns = new WeakMap<Node, ChildNode>();
/** The original of each stand-in. It is kept after the original has returned, since Preact may hold the stand-in. */
const originals = new WeakMap<Node, Text>();
/** The properties that a displaced text node overrides. */
const REDIRECTED = ["data", "remove", "parentNode", "nextSibling"] as const;

/** Call this once, with the element that Preact renders into. */
export function surviveTranslation(root: Element): void {
	new MutationObserver((records) => {
		const added = new Set(records.flatMap(({ addedNodes }) => [...addedNodes]));
		for (const record of records) adoptStandIns(record, added);
	}).observe(root, { childList: true, subtree: true });
}

/** Pairs the text nodes that a translator has removed with what it has put in their place. */
function adoptStandIns(record: MutationRecord, added: ReadonlySet<Node>): void {
	const { target: parent, removedNodes, addedNodes, previousSibling, nextSibling } = record;
	// Preact never replaces a node in one step, and the pages have no <font> elements.
	const neighbours = [previousSibling, nextSibling].filter((node) => node?.nodeName === "FONT" && added.has(node));
	const moved = new Set(removedNodes);
	const candidates = [...addedNodes, ...neighbours].filter((node) => !moved.has(node!)) as ChildNode[];
	if (candidates.length === 0) return;

	for (const removed of removedNodes) {
		// A translator may replace its own stand-in, as when the user chooses another language.
		const text = originals.get(removed) ?? removed;
		const isDisplaced = text === removed ? removed.parentNode === null : standIns.get(text) === removed;
		if (!(text instanceof Text) || !isDisplaced) continue;

		// "Show original" may put the text itself back.
		if (text.isConnected) {
			release(text);
			continue;
		}

		const present = candidates.filter((node) => node.parentNode === parent);
		if (present.length > 0) redirect(text, present.find((node) => !originals.has(node)) ?? placeholderAfter(present));
	}
}

/** Makes a stand-in for a text that the translator has merged into its neighbour's translation. */
function placeholderAfter(nodes: readonly ChildNode[]): ChildNode {
	const placeholder = document.createTextNode("");
	nodes.at(-1)!.after(placeholder);
	return placeholder;
}

function redirect(text: Text, standIn: ChildNode): void {
	release(text);
	standIns.set(text, standIn);
	originals.set(standIn, text);

	const parent = standIn.parentNode!;
	const data = text.data;
	const setData = (value: string): void => {
		restoreTexts(parent);
		release(text);
		text.data = value;
	};
	const remove = (): void => {
		restoreTexts(parent);
		release(text);
		text.remove();
	};
	Object.defineProperties(text, {
		data: { configurable: true, get: () => data, set: setData },
		remove: { configurable: true, value: remove },
		parentNode: { configurable: true, get: () => onPage(text).parentNode },
		nextSibling: { configurable: true, get: () => onPage(text).nextSibling },
	});

	// moveBefore() is hidden, so that Preact uses insertBefore().
	Object.assign(parent, {
		moveBefore: undefined,
		insertBefore: (node: Node, next: Node | null) =>
			Node.prototype.insertBefore.call(parent, onPage(node), next && onPage(next)),
	});
}

function release(text: Text): void {
	standIns.delete(text);
	for (const name of REDIRECTED) Reflect.deleteProperty(text, name);
}

/** Puts all original texts of an element back, because a translation may move words from one to another. */
function restoreTexts(parent: ParentNode): void {
	for (const child of Array.from(parent.childNodes)) {
		const text = originals.get(child);
		if (text === undefined) continue;

		release(text);
		child.replaceWith(text);
	}
}

/**
 * Given a text node or its stand-in, returns whichever of the two is on the page now. Any other node is returned
 * unchanged.
 */
function onPage(node: Node): Node {
	const original = originals.get(node) ?? node;
	return standIns.get(original) ?? original;
}
