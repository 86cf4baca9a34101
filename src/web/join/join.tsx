// The entry point of the visitors' page, which turns a browser into a node of the network. It asks for a name, unless
// the URL has ?name=NAME. It then shows the phone view (phone.tsx) or, in a class, the exercise in which students write
// their node's behaviour (student.tsx).
import { type ComponentChild, render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { attempt } from "../../common/attempt.ts";
import { MAX_NAME_LENGTH, visitorName } from "../../common/visitor-name.ts";
import { keepFocus } from "../common/keep-focus.ts";
import { surviveTranslation } from "../common/translation.ts";
import { BrowserNode, fetchNetworkInfo } from "./browser-node.ts";
import { Phone } from "./phone.tsx";
import "../common/base.css";
import "./join.css";

const HAS_WEBASSEMBLY = "WebAssembly" in globalThis;
const NO_WEBASSEMBLY =
	"A node needs WebAssembly, which this browser has turned off. On an iPhone, Lockdown Mode does that.";
/** The key under which the browser remembers the latest name, to offer it at the next visit. */
const NAME_KEY = "gimps-node name";
const nameFromUrl = visitorName(location.search) ?? "";

/** Keeps the name for a reload, and offers the one that others see at the next visit. */
function rememberName(name: string, shownName = name): void {
	history.replaceState(null, "", `?${new URLSearchParams({ name }).toString()}`);
	attempt(() => localStorage.setItem(NAME_KEY, shownName), undefined);
}

function App() {
	const [error, setError] = useState(HAS_WEBASSEMBLY ? "" : NO_WEBASSEMBLY);
	const [isJoining, setJoining] = useState(nameFromUrl !== "" && HAS_WEBASSEMBLY);
	const [joinedView, setJoinedView] = useState<ComponentChild>(null);
	const join = async (name: string): Promise<void> => {
		setError("");
		setJoining(true);
		rememberName(name);

		try {
			const [network, kernel] = await Promise.all([
				fetchNetworkInfo(),
				fetch("kernel.wasm").then((response) => response.arrayBuffer()),
			]);
			if (network.is_class) {
				const { Student } = await import("../course/class/student.tsx");
				setJoinedView(<Student name={name} kernel={kernel} onRecognized={rememberName} />);
			} else {
				setJoinedView(<Phone node={new BrowserNode(name, network, kernel)} />);
			}
		} catch {
			setError("The server is not responding. Check that this device is still on the same network, and try again.");
			setJoining(false);
		}
	};

	useEffect(() => {
		if (isJoining) void join(nameFromUrl);
	}, []);
	return joinedView ?? <Welcome isJoining={isJoining} error={error} onJoin={(name) => void join(name)} />;
}

interface WelcomeProps {
	readonly isJoining: boolean;
	readonly error: string;
	readonly onJoin: (name: string) => void;
}

function Welcome({ isJoining, error, onJoin }: WelcomeProps) {
	const [name, setName] = useState(nameFromUrl || (attempt(() => localStorage.getItem(NAME_KEY), null) ?? ""));
	const onInput = (event: { currentTarget: HTMLInputElement }): void => setName(event.currentTarget.value);
	const submit = (event: Event): void => {
		event.preventDefault();
		const query = `?${new URLSearchParams({ name }).toString()}`;
		const printable = visitorName(query);
		if (printable === undefined) return setName("");

		onJoin(printable);
	};
	return (
		<main class="welcome">
			<h1>Search for primes, together</h1>
			<p class="caption">This device becomes a node in a peer-to-peer network. There is nothing to install.</p>
			<form onSubmit={submit}>
				<label>
					Your name, as others will see it
					<input
						name="name"
						required
						pattern=".*\S.*"
						title="A name needs more than spaces."
						maxLength={MAX_NAME_LENGTH}
						autocomplete="given-name"
						value={name}
						onInput={onInput}
					/>
				</label>
				<button class="main" disabled={!HAS_WEBASSEMBLY || isJoining}>
					{isJoining ? "Joining ..." : "Join"}
				</button>
			</form>
			<p class="bad" role="alert">
				{error}
			</p>
		</main>
	);
}

const root = document.querySelector("#app")!;
surviveTranslation(root);
keepFocus(root);
render(<App />, root);
