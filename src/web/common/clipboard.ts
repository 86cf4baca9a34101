// Copying to the clipboard, for the pages' "Copy" buttons.
import { useState } from "preact/hooks";

const CONFIRMATION_MS = 3_000;

/**
 * A hook for a "Copy" button. `isCopied` is true for a few seconds after `copy` has succeeded, so that the button can
 * say so.
 */
export function useClipboard() {
	const [isCopied, setCopied] = useState(false);
	const copy = (text: string): void => {
		void writeToClipboard(text).then(setCopied);
		setTimeout(() => setCopied(false), CONFIRMATION_MS);
	};
	return { isCopied, copy };
}

async function writeToClipboard(text: string): Promise<boolean> {
	try {
		await navigator.clipboard.writeText(text);
		return true;
	} catch {
		// Fall back to copying a selection. Over plain HTTP, browsers offer the Clipboard API only on localhost.
		const area = Object.assign(document.createElement("textarea"), { value: text, className: "sr-only" });
		document.body.append(area);
		area.select();

		const isCopied = document.execCommand("copy");
		area.remove();
		return isCopied;
	}
}
