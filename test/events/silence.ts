// What `status` must not say. A node that is paused, keeps to a schedule or has left is no fault, so nobody may be warned
// of it, or advised to repair anything.
import type { Machine } from "./machine.ts";
import type { Site } from "./site.ts";

const ALARM = /^Warning: |^Not connected|--take-over/;
const DISK_TROUBLE = ["full-disk", "absent-disk", "leave-unstored"];

/** Once the events have settled, `status` shows no warning and advises no repair on any running node. */
export function checkSilence(site: Site): Promise<void> {
	const running = site.nodes.filter(({ isRunning }) => isRunning);
	return site.expectNone(async () => (await Promise.all(running.map(alarmsOf))).flat());
}

async function alarmsOf(node: Machine): Promise<string[]> {
	const { code, stdout } = await node.command("status");
	if (code !== 0) return [`status of ${node.name} exits with ${code}`];
	// A write that has really failed is shown for an hour.
	const isTrue = (line: string): boolean =>
		line.includes("within the last hour") && DISK_TROUBLE.some((name) => node.history.has(name));
	const alarms = stdout.split("\n").filter((line) => ALARM.test(line) && !isTrue(line));
	return alarms.map((line) => `status of ${node.name} says: ${line}`);
}

/** Waits until all others show the member in one of these states, and advise no take-over. */
export function expectShownAs(site: Site, member: Machine, ...states: readonly string[]): Promise<void> {
	const row = new RegExp(`^  ${member.name}\\b.* (${states.join("|")})\\b`, "m");
	const problemsOf = async (node: Machine): Promise<string[]> => {
		const { stdout } = await node.command("status");
		if (row.test(stdout) && !stdout.includes("--take-over")) return [];
		return [`${member.name} is ${states[0]}, but status of ${node.name} says:\n${stdout}`];
	};
	return site.expectNone(async () => (await Promise.all(site.othersThan(member).map(problemsOf))).flat());
}

/** A member leaves for good: the founder, whose address is in the invitation, unless the others meet only there. */
export async function checkDeparture(site: Site): Promise<void> {
	const member = site.nodes.at(site.mode === "star" ? -1 : 0)!;
	const other = site.nodes[1]!;
	await site.expectLinks();
	member.mayExit = true;
	member.history.add("leave");

	await member.command("leave");
	await site.expect(`${member.name} leaves`, () => !member.isRunning);
	await other.stop();
	await other.start();
	await expectShownAs(site, member, "left");
	await checkSilence(site);
}
