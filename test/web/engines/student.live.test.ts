// The main path of a student in each browser engine, on a phone whose address changes during the
// lesson. SCREENSHOTS=FOLDER saves pictures of the page.
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { ClusterState } from "../../../src/http/contract.ts";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { until } from "../../helpers/until.ts";
import { ScriptedStudent } from "../../teaching/classroom/scripted-student.ts";
import { engineSkipReason, enginesOf, LAPTOP, Room } from "./room.ts";
import { skipFor } from "../../helpers/skip.ts";

const screenshots = process.env["SCREENSHOTS"];

for (const engine of enginesOf("chromium")) {
	describe(engine, skipFor(engineSkipReason(engine)), () => {
		let room: Room;
		beforeEach(async () => {
			room = await Room.open();
		});
		afterEach(() => room.close());

		test("a student joins, solves the exercise, sees the class, and stays the same node on another Wi-Fi", async () => {
			const [http, port] = [await room.port(), await room.port()];
			const teacher = room.run(["class", "--http", http, "--port", port, "--data-dir", room.folder()]);
			const students = async () =>
				((await (await fetch(`http://127.0.0.1:${http}/cluster`)).json()) as ClusterState).lesson!.students;
			const ada = async () => (await students()).find(({ name }) => name === "Ada")!;
			const tab = await room.browser(engine, "phone", { isAnimated: true });
			const save = async (name: string) =>
				screenshots !== undefined && (await tab.screenshot(join(screenshots, `${name}-${engine}.png`)));
			await until("the class is open", () => teacher.stderr.includes("students join"));
			for (const name of ["Ben", "Chiara", "Dmitri", "Efua"]) (await ScriptedStudent.join(port, { name })).startNode();

			await tab.resize(390, 664);
			await tab.goto(`http://${LAPTOP}:8090/`);
			await tab.fill("input[name=name]", "Ada");
			await tab.click("button", "Join");
			await tab.waitFor(".student-status", "node 7008");
			await until("the teacher sees her first result", async () => (await ada()).condition === "judged");
			const { id, rules, next } = await ada();
			const checklist = '[...document.querySelectorAll(".rules input")]';
			expect(await tab.evaluate(`${checklist}.map((box) => box.checked)`)).toEqual(rules);
			expect(await tab.evaluate(`${checklist}.find((box) => !box.checked).parentElement.textContent`)).toContain(next);
			expect(await tab.evaluate('document.querySelector("select").textContent')).not.toContain("correct");
			for (const button of ["JavaScript", "Python", "See the class"]) {
				expect(await tab.isOnFirstScreen("button, a", button), button).toBe(true);
			}
			await save("student-phone");

			await tab.fill("textarea", solutionOf("js"));
			await until("the teacher sees that all rules hold", async () => (await ada()).rules.every(Boolean));
			await tab.click("a", "See the class");
			await tab.waitFor(".class-network", /has 8 nodes\. Yours is linked to .* Ada found/s);
			await save("student-phone-class");
			await tab.resize(1_280, 720);
			await save("student-laptop-class");

			const joinsBefore = teacher.stderr.split(`node ${id}: restarted`).length;
			room.lab.run("ip -n phone address flush dev eth0; ip -n phone address add 10.77.0.22/24 dev eth0");
			await until("she has joined again", () => teacher.stderr.split(`node ${id}: restarted`).length > joinsBefore);
			await until("her results are back", async () => (await ada()).condition === "judged");
			expect(await students()).toHaveLength(5);
			// Firefox lists the lost WebSocket among the page's errors.
			expect((await tab.errors()).filter((error) => !error.includes("ws://"))).toEqual([]);
		});
	});
}
