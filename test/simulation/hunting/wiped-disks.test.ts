/** @module-tag rounds */
// A club repairs the copies of its needed proofs when a member loses its disk.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { seedsOf } from "../seeds.ts";
import { DiskClub, Member, proofFileOf } from "./club-member.ts";
import { HOUR_MS } from "./volunteers.ts";

/** No Mersenne prime is in this range, and each proof is a single piece. */
const OPTIONS = { from: 24_000, to: 28_000, testMs: 4 * HOUR_MS, doubleCheck: 0, workers: 1 };

/** A club whose members have two proofs each, with a copy at another member, and then pause. */
async function afterTwoTests(seed: number, size: number, early = (_club: DiskClub): void => {}): Promise<DiskClub> {
	const club = new DiskClub(seed);
	const folder = mkdtempSync(join(tmpdir(), "gimps-club-"));
	onTestFinished(() => {
		for (const member of club.machines) member.close();
		rmSync(folder, { recursive: true });
	});

	for (let index = 0; index < size; index++) {
		new Member(club, OPTIONS, join(folder, `${index}`), 100 * proofFileOf(OPTIONS.to).length).start();
	}
	await club.pass(HOUR_MS);
	early(club);
	await club.pass(10 * HOUR_MS);
	for (const member of club.machines) member.feed({ type: "pause", isPaused: true });

	expect(club.made).toHaveLength(2 * size);
	expect(withoutCopy(club)).toEqual([]);
	return club;
}

function withoutCopy({ made, remaining }: DiskClub): number[] {
	const stored = remaining.flatMap((member) => member.stored);
	const exponents = made.map(({ proof }) => proof.exponent);
	return exponents.filter((exponent) => stored.indexOf(exponent) === stored.lastIndexOf(exponent));
}

function wipe(member: Member): void {
	member.loseProofs();
	member.feed({ type: "pause", isPaused: true });
}

const downloadsOf = ({ machines }: DiskClub): number[] => machines.map(({ receivedPieces }) => receivedPieces);
const lackedBy = ({ tested, stored }: Member) => tested.filter(({ exponent }) => !stored.includes(exponent));

it.for(seedsOf(1, 2, 50))("each wiped disk is repaired before the next one (seed %i)", async (seed) => {
	const club = await afterTwoTests(seed, 4);
	for (const member of [...club.machines, ...club.machines.toReversed()]) {
		wipe(member);
		await club.pass(HOUR_MS / 4);
		expect({ withoutCopy: withoutCopy(club), lacked: lackedBy(member) }).toEqual({ withoutCopy: [], lacked: [] });
	}
});

it.for(["keeps", "changes"])(
	"a member that is restored from an old backup and %s its key is repaired",
	async (fate) => {
		let restore = (): void => {};
		const club = await afterTwoTests(1, 3, ({ machines }) => (restore = machines[0]!.backUp()));
		const [anna, ...others] = club.machines as [Member, ...Member[]];
		const { key } = anna;

		// Without peers, the member uses a batch number again, and so forks its journal.
		if (fate === "changes") for (const other of others) other.crash();
		restore();
		wipe(anna);
		await club.pass(HOUR_MS / 4);
		for (const other of others) other.start();
		await club.pass(HOUR_MS / 4);
		await club.pass(HOUR_MS / 4);

		expect(anna.key === key).toBe(fate === "keeps");
		expect({ withoutCopy: withoutCopy(club), lacked: lackedBy(anna) }).toEqual({ withoutCopy: [], lacked: [] });
	},
);

it("another member makes the copies for which a wiped one has no room, once their holder is back", async () => {
	const club = await afterTwoTests(1, 3);
	const [anna, ben, carl] = club.machines as [Member, Member, Member];
	anna.stop();
	ben.maxBytes = 0;
	wipe(ben);
	await club.pass(HOUR_MS);

	anna.start();
	await club.pass(HOUR_MS / 4);
	expect([ben.stored, withoutCopy(club), lackedBy(carl)]).toEqual([[], [], []]);
});

it("restarts cause no downloads, and uploaded proofs are not fetched again", async () => {
	const club = await afterTwoTests(1, 3);
	const before = downloadsOf(club);
	for (const member of club.machines) {
		member.restart();
		member.feed({ type: "pause", isPaused: true });
		await club.pass(HOUR_MS / 4);
	}
	expect(downloadsOf(club)).toEqual(before);

	const [anna] = club.machines as [Member];
	anna.export();
	anna.upload();
	await club.pass(HOUR_MS / 4);
	wipe(anna);
	await club.pass(HOUR_MS);
	expect(downloadsOf(club)).toEqual(before);
});
