// Keeps a keyboard user's place. If the focused control disappears or is disabled, a browser would move the focus to the
// start of the page. It goes to the nearest element around the control instead, from where Tab continues.

export function keepFocus(root: Element): void {
	/** The element that has the keyboard's focus, followed by its ancestors. */
	let path: HTMLElement[] = [];
	root.addEventListener("focusin", (event) => {
		const elements = event.composedPath().filter((target) => target instanceof HTMLElement);
		path = elements[0]?.matches(":focus-visible") === true ? elements : [];
	});

	const restore = (): void => {
		const [focused, ...ancestors] = path;
		if (focused === undefined || (focused.isConnected && !focused.matches(":disabled"))) return;

		path = [];
		const heir = ancestors.find(({ isConnected }) => isConnected);
		if (heir === undefined || (document.activeElement !== document.body && document.activeElement !== focused)) return;
		if (!heir.hasAttribute("tabindex")) heir.tabIndex = -1;
		heir.focus({ preventScroll: true });
	};
	new MutationObserver(restore).observe(root, { subtree: true, childList: true, attributeFilter: ["disabled"] });
}
