// The projected page of a full class, in each browser engine. SCREENSHOTS=FOLDER saves pictures of
// it.
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { until } from "../../helpers/until.ts";
import { ScriptedStudent } from "../../teaching/classroom/scripted-student.ts";
import { engineSkipReason, enginesOf, LAPTOP, Room } from "./room.ts";
import { skipFor } from "../../helpers/skip.ts";

const NAMES = "Ada,Maximilian,Zo\u00eb,Priyanka,Li,Oluwaseun,Jos\u00e9,Wilhelmina-Charlotte,Noor,Tom".split(",");
/** How many rules hold for each student in turn. The most frequent number is 4. */
const RULES_PASSED = [4, 9, 2, 4, 7, 0, 4, 5, 8];
const screenshots = process.env["SCREENSHOTS"];

for (const engine of enginesOf("chromium")) {
	describe(engine, skipFor(engineSkipReason(engine)), () => {
		let room: Room;
		beforeEach(async () => {
			room = await Room.open();
		});
		afterEach(() => room.close());

		test("the network, the invitation, the hardest rule and all students fit on a screen of 1280 x 720", async () => {
			const [http, port] = [await room.port(), await room.port()];
			const teacher = room.run(["class", "--http", http, "--port", port, "--data-dir", room.folder()]);
			await until("the class is open", () => teacher.stderr.includes("students join"));

			const tab = await room.browser(engine, "laptop");
			await tab.resize(1_280, 720);
			await tab.goto(`http://127.0.0.1:${http}/`);

			const students: ScriptedStudent[] = [];
			for (const size of engine === "chromium" ? [6, 60, 100] : [60]) {
				for (let index = students.length; index < size; index++) {
					const student = await ScriptedStudent.join(port, { name: NAMES[index % NAMES.length]!, key: `key ${index}` });
					const passed = RULES_PASSED[index % RULES_PASSED.length]!;
					const rules = Array.from({ length: 9 }, (_, rule) => rule < passed);
					const next = passed === 9 ? "" : `This is the text of rule ${passed + 1}, as the student's page has it.`;

					student.startNode();
					student.send(
						index === 5
							? { type: "passes", level: 3, next: "A rule of level 4." }
							: { type: "passes", level: 1, next, rules },
					);
					students.push(student);
				}

				const stuck = students.filter((_, index) => RULES_PASSED[index % RULES_PASSED.length] === 4).length;
				await tab.waitFor(".stuck", `${stuck} of ${size} are at rule 5`);
				await tab.waitFor(`[data-node="${students.at(-1)?.id}"]:not(.absent)`);

				if (size === 60) {
					students[0]!.sayToAll({ msg_type: "PRIME", msg_id: 1, ttl: 2, data: 127 });
					students[1]!.send({ type: "ends", words: "NameError: name 'ttl' is not defined" });
					students[2]!.socket.destroy();
					await tab.waitFor(".health", "58 of 60 students here");
					await tab.waitFor(".caption", "Ada found");

					for (const [index, student] of students.slice(3, 9).entries()) {
						student.send({ type: "scores", messages: 600 + index });
					}
					await tab.waitFor(".ranking", "604");
				}

				if (screenshots !== undefined) await tab.screenshot(join(screenshots, `projector-${engine}-${size}.png`));
				for (const part of [".ring", ".join .qr", ".join code", ".stuck", ".students"]) {
					expect(await tab.isOnFirstScreen(part), part).toBe(true);
				}
				expect(await tab.evaluate('document.querySelectorAll(".students li").length')).toBe(size);
			}

			await tab.waitFor(".join .address", `${LAPTOP}:8090`);
			expect(await tab.errors()).toEqual([]);
		});
	});
}
