// A class in which nobody installs anything: students open the link, write `respond` in the page,
// and their tabs are nodes of the class's network.
import { mkdir, readFile, rm } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { ClusterState, Student } from "../../../src/http/contract.ts";
import type { NodeState } from "../../../src/status/node-state.ts";
import { sendMessage } from "../../../src/teaching/classroom/lines.ts";
import { PORT_OFFSET } from "../../../src/teaching/classroom/programs.ts";
import { solutionOf, startOf } from "../../../src/teaching/exercise/functions.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { DaemonProcess } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { until } from "../../helpers/until.ts";
import { accessibilityViolations, launch, noBrowser, openPage } from "../browser.ts";
import { skipFor } from "../../helpers/skip.ts";

const PHONE = { viewport: { width: 390, height: 800 } };
const OLD_STORAGE = new URL("../../old-data/2.0.0-class/local-storage.json", import.meta.url);

describe("a class in browsers", skipFor(noBrowser), () => {
	let folder: string;
	let teacher: DaemonProcess;
	let browser: Browser;
	let options: readonly string[];
	let [http, visitors] = [0, 0];

	const getJson = async <T>(path: string): Promise<T> =>
		(await (await fetch(`http://127.0.0.1:${http}/${path}`)).json()) as T;
	const student = async (name: string): Promise<Student | undefined> =>
		(await getJson<ClusterState>("cluster")).lesson?.students.find((one) => one.name === name);
	const results = (): Promise<string> => readFile(join(folder, "results.csv"), "utf8");
	const write = (page: Page, code: string): Promise<void> => page.getByRole("textbox", { name: "respond" }).fill(code);

	const start = async () => {
		folder = temporaryFolder();
		const ports = {
			"base-port": await freePorts(PORT_OFFSET + 3),
			http: await freePorts(),
			visitors: await freePorts(),
			port: await freePorts(),
		};
		[http, visitors] = [ports.http, ports.visitors];
		options = Object.entries({ ...ports, "data-dir": folder }).flatMap(([name, value]) => [`--${name}`, String(value)]);
		teacher = new DaemonProcess(["class", ...options]);
		browser = await launch();
		await until("the class is open", async () => (await fetch(`http://127.0.0.1:${visitors}/`)).ok);
	};
	const stop = async () => {
		await browser?.close();
		await teacher?.end("SIGTERM");
	};

	beforeAll(start);
	afterAll(stop);

	test(
		"students write their nodes in the page, in JavaScript or Python, and keep their place in the class when the teacher's program restarts",
		{ tags: "long" },
		async () => {
			const open = (name: string) => openPage(browser, `http://127.0.0.1:${visitors}/?name=${name}`);
			const [anna, ben] = [await open("Anna"), await open("")];
			// Ben's browser stores nothing.
			await ben.page.addInitScript(
				"Object.defineProperty(self, 'localStorage', { get() { throw new Error('not allowed'); } })",
			);
			await ben.page.goto(`http://127.0.0.1:${visitors}/?name=Ben`);
			await until("the class knows which rule Anna's function breaks", async () =>
				(await student("Anna"))?.next.includes("alive"),
			);
			expect(await student("Anna")).toMatchObject({ level: 0, condition: "judged" });

			const carl = await open("Carl");
			await write(carl.page, "export default function respond() { while (true); }");
			await carl.page.reload();
			await until("the class sees that Carl's function never returns", async () => {
				const { condition, last_words: reason } = (await student("Carl")) ?? {};
				return condition === "ended" && reason!.includes("never returns");
			});

			const { page: projector } = await openPage(browser, `http://127.0.0.1:${http}/`);
			await projector.getByRole("heading", { name: "Nobody has found a prime yet" }).waitFor();
			await write(anna.page, solutionOf("js"));
			const bensNode = (await student("Ben"))!.id;
			await until("a prime has come to Ben's untouched function", async () =>
				(await getJson<{ data?: number }[]>(`${bensNode}/message_log`)).some(({ data = 0 }) => data > 2),
			);
			expect((await getJson<NodeState>(`${bensNode}/state`)).biggest_prime).toBe(2);
			await projector.getByRole("heading", { name: "1 of 2 has" }).waitFor();
			await ben.page.getByRole("button", { name: "Python" }).click();
			await write(ben.page, solutionOf("py"));
			await until(
				"both functions are right",
				async () => (await student("Anna"))?.level === 7 && (await student("Ben"))?.level === 7,
			);
			await projector.getByRole("heading", { name: "2 of 2 have" }).waitFor();
			const ids = { Anna: (await student("Anna"))!.id, Ben: (await student("Ben"))!.id };
			await until("a student is credited with a prime by the teacher's nodes", async () => {
				const { students } = (await getJson<ClusterState>("cluster")).lesson!;
				const { biggest_prime_sender: finder } = await getJson<NodeState>(`${options[1]}/state`);
				return students.some((one) => one.id === finder);
			});
			await anna.page.getByRole("button", { name: "Class" }).click();
			await anna.page.getByText("The class has").waitFor();
			expect(await accessibilityViolations(anna.page)).toEqual([]);

			await anna.page.getByRole("button", { name: /the challenge/ }).click();
			await anna.page.getByText("90 of 100 nodes").waitFor();
			await write(
				anna.page,
				startOf("challenge", "js").replace("tick(state) {", "$& return tell(state, randomPeers(state, 3));"),
			);
			await projector.locator(".ranking", { hasText: /Anna: \d/ }).waitFor();

			expect(await teacher.end("SIGTERM")).toMatchObject({ code: 0 });
			expect(await results()).toMatch(new RegExp(`^Anna,${ids.Anna},7,`, "m"));
			teacher = new DaemonProcess(["class", ...options]);
			for (const [name, id] of Object.entries(ids)) {
				await until(`${name} is back with the same number`, async () => {
					const back = await student(name);
					return back?.id === id && back.condition === "judged";
				});
			}
			expect([...anna.problems, ...ben.problems]).toEqual([]);
		},
	);

	test("a student stays the same person through a reload and a second tab", { tags: "long" }, async () => {
		await stop();
		await start();
		const url = `http://127.0.0.1:${visitors}/?name=Ben`;
		const { page } = await openPage(browser, url);
		await write(page, solutionOf("js"));
		const { id } = await until("Ben has joined", () => student("Ben"));
		const largestOf = async (node: number) => (await getJson<NodeState>(`${node}/state`)).biggest_prime;
		await until("Ben has found primes", async () => (await largestOf(Number(options[1]))) >= 13);

		const second = await page.context().newPage();
		await second.goto(url);
		await page.getByRole("heading", { name: "Your node has moved to another tab" }).waitFor();
		await second.getByText(`Ben: your function runs node ${id}.`).waitFor();

		// The new tab's node takes up where the old one left off, although it is the finder of that prime.
		const record = await largestOf(Number(options[1]));
		const primes = await until("the node has a prime again", async () => {
			const { discoveries } = await getJson<NodeState>(`${id}/state`);
			return discoveries.some(({ exponent }) => exponent >= record) && discoveries;
		});
		expect(primes.map(({ exponent }) => exponent)).not.toContain(7);
		expect((await getJson<ClusterState>("cluster")).lesson!.students).toHaveLength(1);

		const namesake = await openPage(browser, url);
		await namesake.page.getByText("Ben 2: your function runs node").waitFor();
		await Promise.all(browser.contexts().map((context) => context.close()));
	});

	test(
		"each student of a shared browser has one record, which outlasts the class's ports",
		{ tags: "long" },
		async () => {
			await stop();
			await start();
			const { page, problems } = await openPage(browser, `http://127.0.0.1:${visitors}/`, PHONE);
			const joinAs = async (name: string): Promise<string> => {
				await page.goto(`http://127.0.0.1:${visitors}/`);
				const offered = await page.getByLabel("Your name").inputValue();
				await page.getByLabel("Your name").fill(name);
				await page.getByRole("button", { name: "Join" }).click();
				return offered;
			};
			const status = (text: string) => page.locator(".student-status", { hasText: text }).waitFor();
			const draft = () => page.getByRole("textbox", { name: "respond" }).inputValue();

			// Ada has a finished draft of 2.0.0, and a score that the class has not received.
			const stored = JSON.parse(await readFile(OLD_STORAGE, "utf8")) as Record<string, string>;
			const drafts = JSON.parse(stored["gimps-node respond"]!) as { js: string };
			stored["gimps-node respond"] = JSON.stringify({ ...drafts, best: 812 });
			await page.evaluate(`Object.assign(localStorage, ${JSON.stringify(stored)})`);
			await joinAs("Ada");
			expect(await draft()).toBe(drafts.js);
			await expect.poll(() => student("Ada")).toMatchObject({ level: 7, score: 812 });
			await until("Ada has found a prime", async () => (await results()).includes("2^3 - 1"));

			await page.getByRole("button", { name: "Python" }).click();
			await status("runs another version of your function");
			await page.reload();
			await status("your function runs node");
			expect(await student("Ada")).toMatchObject({ level: 7 });

			for (let visit = 0; visit < 2; visit++) {
				await page.getByRole("link", { name: "See the class" }).click();
				await page.getByText("The class has").waitFor();
				await page.getByRole("button", { name: "Simulation" }).click();
			}

			expect(await joinAs("Ben")).toBe("Ada");
			expect(await draft()).toBe(startOf("exercise", "js"));
			await write(page, "export default function respond( {");
			await page.reload();
			await status("is waiting for a function that runs");
			expect(await student("Ben")).toMatchObject({ level: 0, score: 0 });

			await joinAs("ada");
			await status("Ada: your function runs node");
			await page.goto("about:blank");

			await teacher.end("SIGTERM");
			teacher = new DaemonProcess(["class", ...options]);
			await until("the class is open", () => student("Ada"));
			const { page: projector } = await openPage(browser, `http://127.0.0.1:${http}/`);
			await projector.locator(".caption", { hasText: "Ada found" }).waitFor();

			await teacher.end("SIGTERM");
			teacher = new DaemonProcess(["class", ...options.with(1, String(await freePorts(PORT_OFFSET + 3)))]);
			await until("the class is open", () => student("Ada"));
			await joinAs("Ben");
			await status("is waiting for a function that runs");
			projector.on("dialog", (dialog) => void dialog.accept());
			await projector.getByRole("button", { name: "Remove Ben" }).press("Enter");
			await status("The teacher has removed you");
			await expect.poll(() => projector.innerText("body")).not.toMatch(/Ben|starting/);
			await expect.poll(results).toMatch(/^name,.*\r\nAda,\d+,7,.*2\^3 - 1.*\r\n$/);
			expect(problems).toEqual([]);
			await Promise.all(browser.contexts().map((context) => context.close()));
		},
	);

	test("a student keeps one row and his code under a new name, port and host", { tags: "long" }, async () => {
		await stop();
		await start();
		const code = `// Ben's own\n${solutionOf("js")}`;
		const namesake = await openPage(browser, `http://127.0.0.1:${visitors}/?name=Ben`);
		await until("another Ben has joined", () => student("Ben"));
		await namesake.page.context().close();

		const { page } = await openPage(browser, `http://127.0.0.1:${visitors}/?name=Ben`, PHONE);
		const editor = page.getByRole("textbox", { name: "respond" });
		const expectBen = async (name: string): Promise<void> => {
			await page.getByText(`${name}: your function runs node`).waitFor();
			await expect.poll(() => editor.inputValue()).toBe(code);
			await expect.poll(() => student(name)).toMatchObject({ level: 7, condition: "judged" });
			expect((await getJson<ClusterState>("cluster")).lesson!.students).toHaveLength(2);
		};
		expect(await editor.getAttribute("autocorrect")).toBe("off");
		await write(page, code);
		await expectBen("Ben 2");
		await page.goto(`http://127.0.0.1:${visitors}/?name=Ben 2`);
		await expectBen("Ben 2");

		page.once("dialog", (dialog) => void dialog.accept("Benjamin"));
		await page.getByRole("button", { name: "Rename" }).click();
		await expectBen("Benjamin");
		await page.goto(`http://127.0.0.1:${visitors}/`);
		expect(await page.getByLabel("Your name").inputValue()).toBe("Benjamin");
		await page.getByRole("button", { name: "Join" }).click();
		await expectBen("Benjamin");
		await page.reload();
		await expectBen("Benjamin");

		await teacher.end("SIGTERM");
		visitors = await freePorts();
		options = options.with(options.indexOf("--visitors") + 1, String(visitors));
		teacher = new DaemonProcess(["class", ...options]);
		await until("the class is open", async () => (await fetch(`http://127.0.0.1:${visitors}/`)).ok);
		await page.goto(`http://127.0.0.1:${visitors}/?name=Benjamin`);
		await expectBen("Benjamin");

		// Under another host name, only the teacher can tell that this is the same student.
		const { page: projector } = await openPage(browser, `http://127.0.0.1:${http}/`);
		projector.on("dialog", (dialog) => void dialog.accept());
		await page.goto(`http://localhost:${visitors}/?name=Benny`);
		await page.getByText("Benny: your function runs node").waitFor();
		expect(await projector.getByRole("alert").allInnerTexts()).not.toContainEqual(expect.stringContaining("not saved"));
		await rm(join(folder, "results.csv"));
		await mkdir(join(folder, "results.csv"));
		await projector.getByRole("button", { name: "Merge Benny into another row" }).press("Enter");
		await projector.getByRole("button", { name: "Merge Benny into Benjamin" }).press("Enter");
		await expectBen("Benjamin");

		await projector.getByText(/The results are not saved: .*results\.csv/).waitFor();
		await rm(join(folder, "results.csv"), { recursive: true });
		await projector.getByText("The results are not saved").waitFor({ state: "detached" });
		expect(await results()).toMatch(/^name,.*\r\nBen,.*\r\nBenjamin,\d+,7,.*\r\n$/);
		await Promise.all(browser.contexts().map((context) => context.close()));

		// The table is still locked when the lesson ends.
		await rm(join(folder, "results.csv"));
		await mkdir(join(folder, "results.csv"));
		expect(await teacher.end("SIGTERM")).toMatchObject({ code: 1 });
		expect(teacher.stderr).toMatch(/could not be written: \S*results\.csv is a folder.*start the class again/);
		await rm(join(folder, "results.csv"), { recursive: true });
		teacher = new DaemonProcess(["class", ...options]);
		await until("the table is written", async () => (await results()).includes("Benjamin"));
	});

	test("an older draft gives way after a merge, and on an earlier port", { tags: "long" }, async () => {
		await stop();
		await start();
		const open = async () => (await openPage(browser, `http://127.0.0.1:${visitors}/?name=Ada Lovelace`)).page;
		const stored = async () => JSON.parse(await readFile(join(folder, "class.json"), "utf8")).students[0];
		const finish = async (page: Page, code: string): Promise<void> => {
			await write(page, code);
			await expect.poll(stored).toMatchObject({ level: 7, bestDraft: { code } });
		};
		const expectGivenWay = async (page: Page, code: string, older: string): Promise<void> => {
			await page.getByText("The class had newer code").waitFor();
			await page.getByText("Ada Lovelace: your function runs node").waitFor();
			expect(await page.getByRole("textbox", { name: "respond" }).inputValue()).toBe(code);
			expect(await page.evaluate("JSON.parse(localStorage['gimps-node respond']).earlier[0].code")).toBe(older);
			await expect.poll(stored).toMatchObject({ level: 7, draft: { code } });
		};
		const moveTo = async (port: number): Promise<void> => {
			await teacher.end("SIGTERM");
			teacher = new DaemonProcess(["class", ...options.with(options.indexOf("--visitors") + 1, String(port))]);
			await until("the class is open", async () => (await fetch(`http://127.0.0.1:${port}/`)).ok);
		};
		const [weak, first, second] = ["export default () => [];", solutionOf("js"), `// later\n${solutionOf("js")}`];

		const laptop = await open();
		await finish(laptop, first);
		const phone = await open();
		await write(phone, weak);
		await phone.getByText("Ada Lovelace 2: your function runs node").waitFor();
		await laptop.context().close();

		const { page: projector } = await openPage(browser, `http://127.0.0.1:${http}/`, {
			viewport: { width: 1024, height: 768 },
		});
		projector.on("dialog", (dialog) => void dialog.accept());
		await projector.getByRole("button", { name: "Merge Ada Lovelace 2 into another row" }).press("Enter");
		const here = projector.getByRole("button", { name: "Merge Ada Lovelace 2 into Ada Lovelace" });
		await here.focus();
		const cut =
			"[...document.querySelectorAll('.students .name')].filter((name) => name.scrollWidth > name.clientWidth)";
		expect(await projector.evaluate(`${cut}.length`)).toBe(0);
		await here.press("Enter");
		await expectGivenWay(phone, first, weak);

		const otherPort = await freePorts();
		await moveTo(otherPort);
		await phone.goto(`http://127.0.0.1:${otherPort}/?name=Ada Lovelace`);
		await expect.poll(() => phone.getByRole("textbox", { name: "respond" }).inputValue()).toBe(first);
		await finish(phone, second);
		await moveTo(visitors);
		await phone.goto(`http://127.0.0.1:${visitors}/?name=Ada Lovelace`);
		await expectGivenWay(phone, second, first);
		await Promise.all(browser.contexts().map((context) => context.close()));
	});

	test("the class's page fits on a phone, even if a program ended with a long message", async () => {
		const socket = connect(Number(options.at(options.indexOf("--port") + 1)), "127.0.0.1");
		sendMessage(socket, { type: "joins", name: "Emil", key: "1" });
		await until("he has joined", () => student("Emil"));
		sendMessage(socket, { type: "ends", words: `KeyError: ${"long".repeat(50)}` });

		const { page } = await openPage(browser, `http://127.0.0.1:${http}/`, PHONE);
		await page.getByText("KeyError").waitFor();
		expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
		expect(await accessibilityViolations(page)).toEqual([]);
		socket.destroy();
	});
});
