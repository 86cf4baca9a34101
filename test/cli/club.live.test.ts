// Runs the commands of docs/HUNTING.md on loopback, with a range that takes seconds.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { formatInvitation, parseInvitation } from "../../src/cli/club/invitation.ts";
import type { NodeState } from "../../src/http/contract.ts";
import { CLI, ROOT } from "../end-to-end/daemon-process.ts";
import { freePorts } from "../end-to-end/ports.ts";
import { until } from "../end-to-end/until.ts";
import { ENVIRONMENT } from "./gimps-node.ts";

const PAGE = readFileSync(`${ROOT}docs/HUNTING.md`, "utf8")
	.replaceAll("160000000", "9400")
	.replaceAll("161000000", "9700")
	.replace("*.txt.xz report*", "list")
	.replaceAll(" --cores all", "");

test("a member hunts with a mailed invitation, and the founder sees who did what", { timeout: 200_000 }, async () => {
	const cwd = mkdtempSync(join(tmpdir(), "club-"));
	onTestFinished(() => rmSync(cwd, { recursive: true }));
	const start = (command: string, ...more: string[]) => {
		const words = new RegExp(`^gimps-node (${command} .*)`, "m").exec(PAGE)![1]!.split(" ");
		const child = spawn(process.execPath, [CLI, ...words, ...more], { cwd, env: ENVIRONMENT });
		const run = {
			out: "",
			ended: once(child, "close"),
			stop: async () => {
				child.kill();
				await run.ended;
			},
		};
		for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (run.out += text));
		onTestFinished(run.stop);
		return run;
	};
	const port = await freePorts(3);
	writeFileSync(join(cwd, "list"), "9419,18839\n");
	expect(await start("known").ended).toEqual([0, null]);
	expect(await start("invite", `--peers=${port}`).ended).toEqual([0, null]);
	const text = readFileSync(join(cwd, "club.txt"), "utf8");
	const invitation = parseInvitation(text);
	expect(invitation.facts).toMatchObject([{ exponent: 9419, factor: "18839" }]);
	const changed = (fields: object) => parseInvitation(formatInvitation({ ...invitation, ...fields }));
	expect(changed({ "on-prime": "echo" })).toEqual(invitation);
	expect(() => changed({ facts: [{ exponent: 9689, factor: "19379" }] })).toThrow("false factor");
	expect(() => parseInvitation(text.slice(0, 200))).toThrow("damaged");
	writeFileSync(join(cwd, "club.txt"), `\uFEFF${text.replaceAll("\n", "\r\n> ")}`, "utf16le");

	const startFounder = () =>
		start("join", `--port=${port}`, `--http=${port + 2}`, "--workers=0", "--log-format=pretty");
	const founder = startFounder();
	await until("the founder listens", () => founder.out.includes("listens"));
	const member = start("join", `--port=${port + 1}`, "--data-dir=member", "--on-prime=echo alert $GIMPS_EXPONENT");
	const hasMember = async (isConnected: boolean): Promise<boolean | undefined> => {
		const { members } = (await (await fetch(`http://127.0.0.1:${port + 2}/state`)).json()) as NodeState;
		return members?.some((one) => one.name === "Sophie" && one.tests > 0 && one.is_connected === isConnected);
	};
	await until("the command has run", () => member.out.includes("alert 9689"));
	await until("the member is listed", () => hasMember(true));
	await until("the log has the name", () => founder.out.includes("as Sophie"));
	expect(member.out).not.toMatch(/new prime|range apart/);
	await Promise.all([member.stop(), founder.stop()]);
	startFounder();
	await until("the absent member is listed after a restart", () => hasMember(false));
});
