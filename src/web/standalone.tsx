// The entry point of gossip.html, which works without a server. It shows either the gossip view, for a network that is
// simulated in this browser, or the exercise and its grading. The URL's fragment holds the settings of the network, its
// cut links and the node that starts the rumour, so everybody who opens the same URL starts with the
// same network. A function that the visitor wrote in the exercise is not in the URL.
import { render } from "preact";
import { useClipboard } from "./common/clipboard.ts";
import { plural } from "./common/format.ts";
import { keepFocus } from "./common/keep-focus.ts";
import { surviveTranslation } from "./common/translation.ts";
import { throttle } from "./common/ui.tsx";
import { drafts } from "./course/exercise/drafts.ts";
import { Exercise } from "./course/exercise/exercise.tsx";
import { isUnedited } from "../teaching/exercise/functions.ts";
import { type ClusterSettings, SimulatedCluster } from "./course/exercise/simulated-cluster.ts";
import { FIRST_ID } from "../teaching/exercise/trace.ts";
import { Gossip } from "./gossip/gossip.tsx";
import { Grading } from "./course/grading/grading.tsx";
import { network } from "./model/network.ts";
import "./common/base.css";
import "./gossip/gossip.css";

/** The drop-down menus, by the name of their setting. `format` gives the text of an option. */
const MENUS = {
	nodes: {
		label: "Play with",
		values: [3, 5, 8, 12, 20, 30, 50, 100, 200, 500, 1_000],
		format: (count: number) => plural(count, "node"),
	},
	links: { label: "", values: [2, 3, 4, 5, 6, 8], format: (count: number) => `about ${count} links each` },
	hops: {
		label: "A message may travel",
		values: [1, 2, 3, 4, 5, 6, 8, 12, 16, 24, 32, 64],
		format: (count: number) => plural(count, "hop"),
	},
} as const;
type Setting = keyof typeof MENUS;
const SETTINGS = Object.keys(MENUS) as Setting[];
/** The allowed range of the link delay, which has no menu but can be set in the URL. */
const DELAY_RANGE_MS = [10, 1_000] as const;
const DEFAULTS = { nodes: 12, links: 3, hops: 16, delay: 40 };
/**
 * How many hops a message with ttl 2 travels: it reaches the neighbours of its originator, and may then be forwarded
 * twice.
 */
const HOPS_OF_TTL_2 = 3;

/** The simulated cluster; null while the exercise, its challenge or the grading is shown. */
let cluster: SimulatedCluster | null = null;

/** Starts the network that the URL describes. Invalid settings are replaced by their defaults. */
function startFromUrl(): void {
	const parameters = new URLSearchParams(location.hash.slice(1));
	const readInteger = (name: string, min: number, max: number): number | null => {
		const value = Number(parameters.get(name));
		return Number.isInteger(value) && value >= min && value <= max ? value : null;
	};

	const numbers = { ...DEFAULTS, delay: readInteger("delay", ...DELAY_RANGE_MS) ?? DEFAULTS.delay };
	for (const name of SETTINGS) {
		numbers[name] = readInteger(name, MENUS[name].values[0], MENUS[name].values.at(-1)!) ?? DEFAULTS[name];
	}

	const lastId = FIRST_ID + numbers.nodes - 1;
	const isLink = (link: string): boolean => {
		const [a = 0, b = 0, ...rest] = link.split("-").map(Number);
		return rest.length === 0 && FIRST_ID <= a && a < b && b <= lastId;
	};

	const cut = (parameters.get("cut") ?? "").split(",").filter(isLink);
	const usesVisitorsFunction = parameters.get("function") === "own" && hasEditedFunction();
	start({ ...numbers, cut, usesVisitorsFunction }, readInteger("starter", FIRST_ID, lastId) ?? FIRST_ID);
}

function start(settings: ClusterSettings, starter = FIRST_ID): void {
	cluster?.close();
	cluster = new SimulatedCluster(settings);
	network.starter = starter;
	location.replace(fragmentOf(settings));
}

function fragmentOf(settings: ClusterSettings): string {
	const fields = [...SETTINGS.map((name) => `${name}=${settings[name]}`), `starter=${network.starter}`];
	if (settings.delay !== DEFAULTS.delay) fields.push(`delay=${settings.delay}`);
	if (settings.cut.length > 0) fields.push(`cut=${settings.cut.join()}`);
	if (settings.usesVisitorsFunction) fields.push("function=own");
	return `#${fields.join("&")}`;
}

function hasEditedFunction(): boolean {
	return !isUnedited(drafts.code("exercise"), drafts.language);
}

function App({ settings, error }: Pick<SimulatedCluster, "settings" | "error">) {
	const { isCopied, copy } = useClipboard();
	const restart = (changes: Partial<ClusterSettings>): void => start({ ...settings, cut: [], ...changes });
	const menu = (name: Setting) => {
		const { label, values, format } = MENUS[name];
		// Add the current value to the menu, since the URL may set one that is not listed.
		const options = [...new Set([...values, settings[name]])].toSorted((a, b) => a - b);
		return (
			<label class="wrap">
				{label}
				<select
					aria-label={name}
					value={settings[name]}
					onChange={({ currentTarget }) => restart({ [name]: Number(currentTarget.value) })}
				>
					{options.map((value) => (
						<option value={value}>{format(value)}</option>
					))}
				</select>
			</label>
		);
	};
	const toggleFunction = (): void => restart({ usesVisitorsFunction: !settings.usesVisitorsFunction });
	return (
		<main>
			<p class="to-exercise">
				<a href="#exercise">Exercise: write the code for these nodes</a>
			</p>
			{/* The key resets the view's state for each new network. */}
			<Gossip key={network.nodes[0]?.url}>
				{SETTINGS.map(menu)}
				{hasEditedFunction() && (
					<label class="wrap">
						<input type="checkbox" checked={settings.usesVisitorsFunction} onChange={toggleFunction} />
						Every node runs your function
					</label>
				)}
				<button onClick={() => restart({})}>Start over</button>
				{/* Offer no link for a page opened from disk, since others could not open it. */}
				{location.protocol !== "file:" && (
					<button onClick={() => copy(location.href)}>
						{isCopied ? "Copied, with your cuts" : "Copy a link to this"}
					</button>
				)}
				{error !== "" && (
					<p class="bad" role="alert">
						{error} {settings.usesVisitorsFunction && <a href="#exercise">Edit your function</a>}
					</p>
				)}
			</Gossip>
			<nav class="questions" aria-label="What to try next">
				<ol>
					<li>
						<b>Stop the rumour.</b> How many links must you cut before a node misses it?
					</li>
					<li>
						<button onClick={() => restart({ hops: HOPS_OF_TTL_2 })}>How far does a message with TTL 2 get?</button>{" "}
						Each node that passes a message on lowers its <dfn>TTL</dfn> by one; at 0 it goes no further.
					</li>
					<li>Write a complete node, in any language: the course in gimps-node's docs/course walks you through it.</li>
				</ol>
			</nav>
		</main>
	);
}

const root = document.getElementById("app")!;
surviveTranslation(root);
keepFocus(root);
const draw = throttle(() => {
	const task = location.hash === "#challenge" ? "challenge" : "exercise";
	const exercise = location.hash === "#grade" ? <Grading /> : <Exercise task={task} />;
	const page = cluster === null ? exercise : <App settings={cluster.settings} error={cluster.error} />;
	render(page, root);
});
network.onChange = draw;
// Send the view's commands to the simulated cluster, and update the URL with the resulting settings.
network.post = (path) => {
	const response = cluster!.post(path);
	location.replace(fragmentOf(cluster!.settings));
	return response;
};
function followUrl(): void {
	if (["#exercise", "#challenge", "#grade"].includes(location.hash)) {
		cluster?.close();
		cluster = null;
		draw();
	} else if (cluster === null || location.hash !== fragmentOf(cluster.settings)) {
		startFromUrl();
	}
}
addEventListener("hashchange", followUrl);
followUrl();
