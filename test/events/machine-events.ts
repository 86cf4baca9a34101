// What happens to machines, disks, terminals and networks. Each event ends with everything repaired
// and running, and checks on its way what must hold meanwhile.
import { closeSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { SeededRandom } from "../../src/simulation/random.ts";
import { backUp, restoreBackup } from "../helpers/backup-guide.ts";
import { type Machine, shell } from "./machine.ts";
import { openPipe, openTerminal, type Output } from "./outputs.ts";
import type { Site } from "./site.ts";

export interface Context {
	readonly site: Site;
	readonly machine: Machine;
	readonly random: SeededRandom;
}

/** Waits for one of these numbers of seconds. */
export function lastFor({ random }: Context, ...seconds: readonly number[]): Promise<void> {
	return sleep(1_000 * random.pick(seconds));
}

/** Makes it likely that the machine is computing, or storing results, when an event hits it. */
async function makeBusy({ site, machine, random }: Context): Promise<void> {
	site.addWork(machine);
	if (machine.role === "work") {
		await site.waitFor(5, () => !existsSync(join(machine.disk, "worktodo.add")), 20);
		return sleep(random.between(0, 200));
	}
	if (machine.role === "relay" || site.hasLongTests) return;

	await machine.stop();
	await machine.start();
	await sleep(random.between(0, 4_000));
}

export async function kill(context: Context): Promise<void> {
	const { machine, random } = context;
	await makeBusy(context);
	await machine.stop("SIGKILL", random.happens(0.5));
	await lastFor(context, 0, 3, 15);
	await machine.start();
}

export async function restart(context: Context): Promise<void> {
	const { site, machine, random } = context;
	await machine.stop("SIGTERM", random.happens(0.5));
	await lastFor(context, 0, 5, 20);
	site.addWork(machine);
	await machine.start();
}

export async function suspend(context: Context): Promise<void> {
	context.machine.signalAll("SIGSTOP");
	await lastFor(context, 4, 12, 35);
	context.machine.signalAll("SIGCONT");
}

/** The clock stays wrong for a while, also during the next events of the other machines. */
export async function setClock(context: Context): Promise<void> {
	const { site, machine, random } = context;
	const offset = random.pick(["+40", "-40", "+2h", "-2h", "+3d", "-3d", "-400d"]);
	site.note(`  by ${offset}`);

	const evictions = (): number => machine.log.filter(({ silent_seconds }) => Number(silent_seconds) > 3_600).length;
	machine.setClock(offset);
	await lastFor(context, 3);
	await makeBusy(context);
	await lastFor(context, 5, 20);
	machine.setClock("+0");

	// A process reads the offset only once a second.
	await lastFor(context, 3);
	if (evictions() > 0) site.fault(`${machine.name} has taken a jump of its clock for the silence of a peer`);
}

export async function rename({ machine, random }: Context): Promise<void> {
	machine.setHostName(`host-${random.integer(0, 1e6)}`);
}

/** A container is killed, and created again with another host name on the same volume. */
export async function recreate(context: Context): Promise<void> {
	await context.machine.stop("SIGKILL", true);
	await rename(context);
	await context.machine.start();
}

// The network

export async function partition(context: Context): Promise<void> {
	const { site, machine, random } = context;
	const side = [...new Set([machine, random.pick(site.nodes)])];
	site.note(`  apart: ${side.map(({ name }) => name).join(", ")}`);

	const repair = site.cutOff(side);
	await makeBusy(context);
	await lastFor(context, 8, 15, 35);
	repair();
}

export async function oneWayLoss(context: Context): Promise<void> {
	const { site, machine, random } = context;
	const others = site.othersThan(machine);
	const repair = site.dropPackets([machine], random.happens(0.5) ? others : [random.pick(others)]);
	await lastFor(context, 8, 25);
	repair();
}

export async function lossyLink(context: Context): Promise<void> {
	const { site, machine, random } = context;
	const repair = site.dropPackets(site.othersThan(machine), [machine], random.pick([5, 20, 40]));
	await makeBusy(context);
	await lastFor(context, 10, 25);
	repair();
}

export async function slowLink(context: Context): Promise<void> {
	const { machine, random } = context;
	const device = `dev port${machine.number} root`;
	shell(`tc qdisc add ${device} tbf rate ${random.pick([32, 128])}kbit burst 4kb latency 1s`);
	await makeBusy(context);
	await lastFor(context, 10, 25);
	shell(`tc qdisc delete ${device}`);
}

/** DHCP gives new addresses to all but the founder. They can meet again only by advertising these. */
export async function newAddresses({ site, random }: Context): Promise<void> {
	const members = site.nodes.slice(1);
	const changedAt = Date.now() / 1_000;
	for (const node of members) node.setAddress(Number(node.address.split(".")[3]) + random.integer(1, 9));
	site.publishAddresses();

	// The old links must have timed out, or they would pass for new ones.
	await site.waitFor(30, async () => {
		const states = await Promise.all(members.map((node) => node.state()));
		return states.every((state) => state!.links.every(({ since }) => since > changedAt));
	});
	await site.expectLinks();
}

// The disk

/** Returns the function that makes room again. */
export function fillDisk({ mountPoint }: Machine): () => void {
	shell(`cat /dev/zero > ${mountPoint}/filler 2> /dev/null || true`);
	return () => rmSync(join(mountPoint, "filler"));
}

export async function fullDisk(context: Context): Promise<void> {
	await makeBusy(context);
	const makeRoom = fillDisk(context.machine);
	await lastFor(context, 6, 20);
	makeRoom();
}

/** The link to the disk is gone, or its mount point is empty. */
export async function absentDisk(context: Context): Promise<void> {
	const { site, machine, random } = context;
	const { disk, mountPoint } = machine;
	const elsewhere = join(machine.home, "elsewhere");
	const isUnmounted = random.happens(0.5);
	mkdirSync(elsewhere, { recursive: true });
	await makeBusy(context);
	if (isUnmounted) shell(`mount --move ${mountPoint} ${elsewhere}`);
	else rmSync(disk);
	await lastFor(context, 7, 20);

	if (isUnmounted ? readdirSync(mountPoint).length > 0 : existsSync(disk)) {
		site.fault(`${machine.name} has created a folder in the place of its absent disk`);
	}

	if (isUnmounted) return shell(`mount --move ${elsewhere} ${mountPoint}`);
	rmSync(disk, { recursive: true, force: true });
	symlinkSync("mounted", disk);
}

/** The node gets a backup that lacks its latest batches. Its peers are on, but reach it only later. */
export async function restore(context: Context): Promise<void> {
	const { site, machine } = context;
	await site.expectLinks();

	const { key } = (await machine.state())!;
	const headAt = (node: Machine): number =>
		node.query<{ seq: number }>(`SELECT seq FROM journals WHERE key = '${key}'`)[0]?.seq ?? 0;
	backUp(machine.folder, machine.home);
	await machine.stop();
	const headOfBackup = headAt(machine);

	site.addWork(machine);
	await machine.start();
	await site.waitFor(20, () => site.nodes.every((node) => headAt(node) > headOfBackup));
	await machine.stop();
	await site.expect("the peers agree", () => new Set(site.othersThan(machine).map(headAt)).size === 1);
	for (const exponent of proofsIn(machine.folder).values()) site.deletedProofs.add(exponent);
	restoreBackup(machine.folder, machine.home);

	const backup = join(machine.home, "BACKUP");
	if (site.isClub && !existsSync(join(backup, "invitation.txt"))) site.fault("the backup lacks the club's key");
	rmSync(backup, { recursive: true });
	const repair = site.cutOff([machine]);

	site.addWork(machine);
	await machine.start();
	await lastFor(context, 14);
	repair();
	await site.expectLinks();
	await site.waitFor(20, () => machine.hasLogged("journal recovered") || machine.hasLogged("own journal forked"));
}

/** The exponents of the complete proofs in a node's folder, by their hashes. */
export function proofsIn(folder: string): Map<string, number> {
	const names = readdirSync(join(folder, "proofs")).filter((name) => name.endsWith(".proof"));
	const exponentOf = (name: string): number =>
		Number(/NUMBER=M(\d+)/.exec(readFileSync(join(folder, "proofs", name), "latin1"))?.[1]);
	return new Map(names.map((name) => [name.replace(".proof", ""), exponentOf(name)]));
}

// The output

export async function logout(context: Context): Promise<void> {
	await loseOutput(context, await openTerminal(), "hangUp");
}

export async function heldTerminal(context: Context): Promise<void> {
	await loseOutput(context, await openTerminal(), "hold");
}

export async function brokenPipe(context: Context): Promise<void> {
	await loseOutput(context, openPipe(context.machine.home), context.random.pick(["hold", "hangUp"]));
}

async function loseOutput({ site, machine }: Context, output: Output, how: "hold" | "hangUp"): Promise<void> {
	await machine.stop();
	site.addWork(machine);
	await machine.start(output.descriptor);
	closeSync(output.descriptor);
	output[how]();

	// Each of these makes the program print a line.
	for (const command of ["pause", "resume"]) {
		const { code, stderr } = await machine.command(command);
		if (code !== 0 || !/has paused|will pause once|continues/.test(stderr)) {
			site.fault(`without its output, ${machine.name} ignores ${command}`);
		}
	}

	await machine.stop();
	if (how === "hold") output.hangUp();
	await machine.start();
}
