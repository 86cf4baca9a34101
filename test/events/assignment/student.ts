// A student's desk: `gimps-node cluster --respond FILE` in a terminal, its dashboard in a browser, and the file.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import type { Page } from "playwright-core";
import type { ClusterState } from "../../../src/http/contract.ts";
import { examplesOf, solutionOf } from "../../../src/teaching/exercise/functions.ts";
import type { Language } from "../../../src/teaching/exercise/languages.ts";
import { until } from "../../helpers/until.ts";
import { launch, openPage } from "../../web/browser.ts";

export const NODES = [5001, 5002, 5003, 5004];
const DASHBOARD = "http://127.0.0.1:8080/";
/** The search ends before it needs much of the processor. All timers keep their defaults. */
const OPTIONS = ["--to", "1279"];
const PATIENCE_MS = 90_000;
/** Matches the escape sequences for red and yellow. */
const ALARM_COLOUR = /\[(\d+;)*[39][13]m/;
/** The red texts that say that something is down, which is true during some events. */
const OUTAGE = /stopped|^Hanging|^Exited|evicted$|^link cut$|^not connected$|^split into|server is not responding/i;
/** Returns the texts that the page shows in red or orange. */
const READ_ALARMS = `(() => {
	const isAlarming = (element) => {
		const [red, green, blue] = getComputedStyle(element).color.match(/\\d+/g).map(Number);
		return red > 2 * green && red > 2 * blue && element.checkVisibility();
	};
	const outermost = [...document.querySelectorAll("body *")].filter((each) => isAlarming(each) && !isAlarming(each.parentElement));
	return outermost.map((each) => each.textContent).filter(Boolean);
})()`;

/** A solution with its own routines. It sends copies back, which breaks only the bonus rule. */
function hardSolutionOf(language: Language): string {
	const { code } = examplesOf("exercise", language).find(({ id }) => id === "hard")!;
	return code.replace("to: others", "to: state.peers").replace("peer not in (msg_forwarder, msg_originator)", "True");
}

export class Student {
	readonly language: Language;
	/** Whether the file has a mistake, or the dashboard still shows a node that ran one. */
	deservesBlame = false;
	page!: Page;
	readonly #folder: string;
	readonly #file: string;
	readonly #solution: string;
	#version = 0;

	constructor(folder: string, language: Language, isHardMode: boolean) {
		this.#solution = isHardMode ? hardSolutionOf(language) : solutionOf(language);
		this.language = language;
		this.#folder = folder;
		this.#file = language === "py" ? "respond.py" : "respond.ts";
	}

	async start(program: readonly string[]): Promise<void> {
		this.save();
		const command = [...program, "cluster", "--respond", this.#file, ...OPTIONS, "--data-dir", "data"];
		this.#tmux("new-session", "-d", "-x", "120", "-y", "50", "-c", this.#folder, "env", "NO_COLOR=", ...command);
		await until("the dashboard answers", () => fetch(DASHBOARD));

		const viewport = { width: 1_366, height: 768 };
		({ page: this.page } = await openPage(await launch(), `${DASHBOARD}#nodes`, { viewport }));
		this.page.setDefaultTimeout(PATIENCE_MS);
	}

	/** Saves the solution, which also stores a version number for the cards. `mistake` is a further statement. */
	save(mistake = ""): void {
		const version = ++this.#version;
		const [head, added] =
			this.language === "py"
				? ["ttl, data):", `\n    STATE["version"] = ${version}\n    ${mistake}`]
				: ["const actions = [];", `state.memory.version = ${version} as number; ${mistake}`];
		this.deservesBlame ||= mistake !== "";
		writeFileSync(join(this.#folder, this.#file), this.#solution.replace(head, head + added));
	}

	/** Saves another correct solution, with a version number as in save(). */
	saveInstead(code: string): void {
		const version = ++this.#version;
		const marked =
			this.language === "py"
				? `${code}\nSTATE["version"] = ${version}\n`
				: code.replace(/const actions\b/, `state.memory.version = ${version}; $&`);
		writeFileSync(join(this.#folder, this.#file), marked);
	}

	/** Waits until each node has run the latest version, and the checker has passed it. */
	async untilPassed(): Promise<void> {
		const fields = NODES.map((_, index) =>
			this.page.locator(`#node-${index} .user-fields dd[title="${this.#version}"]`),
		);
		await Promise.all(fields.map((field) => field.waitFor()));
		await this.page.locator(".health", { hasText: "8 of 8 rules pass" }).waitFor();
		await until("the terminal shows the verdict", () => this.terminal.includes("Done: 8 of 8"));
		this.deservesBlame = false;
	}

	/** Does what a button on the dashboard does. */
	async press(path: string): Promise<void> {
		await (await fetch(DASHBOARD + path, { method: "POST" })).arrayBuffer();
	}

	async pidOf(node: number): Promise<number | null> {
		const { nodes } = (await (await fetch(`${DASHBOARD}cluster`)).json()) as ClusterState;
		return nodes.find(({ id }) => id === node)!.pid;
	}

	get terminal(): string {
		return this.#tmux("capture-pane", "-p", "-e");
	}

	/** Everything that is red or orange, on the page and in the terminal. */
	async alarms(): Promise<string[]> {
		const lines = this.terminal.split("\n").filter((line) => ALARM_COLOUR.test(line));
		return [
			...lines.map((line) => stripVTControlCharacters(line)),
			...(await this.page.evaluate<string[]>(READ_ALARMS)),
		];
	}

	/** The alarms that neither a mistake nor an outage justifies. */
	async falseAlarms(): Promise<string[]> {
		const alarms = this.deservesBlame ? [] : await this.alarms();
		return this.deservesBlame ? [] : alarms.filter((text) => !OUTAGE.test(text));
	}

	#tmux(...args: string[]): string {
		return execFileSync("tmux", ["-u", "-f", "/dev/null", "-S", join(this.#folder, "tmux"), ...args], {
			encoding: "utf8",
		});
	}
}
