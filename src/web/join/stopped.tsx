// What a visitor or a student sees in place of their node, once it no longer runs in this tab.

interface StoppedProps {
	readonly title: string;
	readonly button: string;
	readonly children: string;
}

export function Stopped({ title, button, children }: StoppedProps) {
	return (
		<main class="welcome">
			<h1>{title}</h1>
			<p class="caption" role="alert">
				{children}
			</p>
			<button class="main" onClick={() => location.reload()}>
				{button}
			</button>
		</main>
	);
}

export function Moved() {
	return (
		<Stopped title="Your node has moved to another tab" button="Continue here">
			It can run in only one tab of this browser at a time.
		</Stopped>
	);
}
