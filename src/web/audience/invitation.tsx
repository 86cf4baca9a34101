// Components that invite people to the visitors' page, where their browser becomes a node: its URL as a QR code and as
// a link, and a dialog for both.
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { encode } from "uqr";
import "./invitation.css";

/** The white margin around the QR code, in modules (the code's squares). Scanners expect four. */
const BORDER = 4;

export function QrCode({ text }: { readonly text: string }) {
	const { data, size } = encode(text, { ecc: "M", border: BORDER });
	const squares = data.flatMap((row, y) => row.flatMap((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : []))).join("");
	return (
		<svg class="qr" viewBox={`0 0 ${size} ${size}`} role="img" aria-label={`QR code of ${text}`}>
			<path d={squares} />
		</svg>
	);
}

/** Shows the URL without "http://", which phones add themselves. */
export function VisitorsLink({ url }: { readonly url: string }) {
	return <a href={url}>{url.replace(/^http:\/\/|\/$/g, "")}</a>;
}

interface InvitationProps {
	/** The text of the button that opens the dialog. */
	readonly button: string;
	readonly title: string;
	readonly children: ComponentChildren;
}

export function Invitation({ button, title, children }: InvitationProps) {
	const dialog = useRef<HTMLDialogElement>(null);
	return (
		<>
			<button onClick={() => dialog.current!.showModal()}>{button}</button>
			<dialog ref={dialog} class="invitation" aria-labelledby="invitation-title">
				<h2 id="invitation-title">{title}</h2>
				{children}
				<button onClick={() => dialog.current!.close()}>Close</button>
			</dialog>
		</>
	);
}
