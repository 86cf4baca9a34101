// The retention policy: which stored files are deleted and logged, and what becomes of a download.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { BY_PROGRAM, listProofs } from "../../../../src/daemon/compute/proofs/list-proofs.ts";
import { pruneProofs } from "../../../../src/daemon/compute/proofs/prune-proofs.ts";
import { planRetention, type ProofFacts } from "../../../../src/daemon/compute/proofs/retention.ts";

const CHECKED = 13;
/** By exponent, oldest first. Each proof has 100 bytes. */
const MARKERS = {
	11: { own: BY_PROGRAM },
	[CHECKED]: { own: BY_PROGRAM },
	17: { own: "" },
	19: { own: BY_PROGRAM },
	23: { own: BY_PROGRAM, exported: "" },
	29: { waiting: "member" },
	31: { exported: "", verified: "00000000000000AB" },
};
const FOREIGN = { 3: { waiting: "member" }, 5: { verified: "00000000000000AB" }, 7: { waiting: "stranger" } };
const DISK = { maxBytes: 150, workers: 1, isInClub: true, freeBytes: 1e6, testBytes: 0, isShortageLasting: false };

it.each([
	{ files: FOREIGN, maxBytes: 200, free: 1e6, kept: [3, 5], logged: [] },
	{ files: FOREIGN, maxBytes: 100, free: 1e6, kept: [3], logged: [5] },
	{ maxBytes: 600, free: 1e6, checked: 31, kept: [11, 13, 17, 19, 23, 29], logged: [] },
	{ maxBytes: 600, free: 1e6, checked: 23, kept: [11, 13, 17, 19, 29, 31], logged: [] },
	{ maxBytes: 400, free: 1e6, inUse: 31, kept: [11, 13, 17, 19, 31], logged: [29] },
	{ maxBytes: 500, free: 1e6, kept: [11, 13, 17, 19, 29], logged: [] },
	{ maxBytes: 400, free: 1e6, held: 17, kept: [11, 13, 19, 29], logged: [17] },
	{ maxBytes: 300, free: 1e6, held: 17, kept: [11, 13, 19], logged: [29, 17] },
	{ maxBytes: 400, free: 1e6, factored: 19, kept: [11, 13, 17, 29], logged: [] },
	{ maxBytes: 400, free: 1e6, kept: [11, 13, 17, 19], logged: [29] },
	{ maxBytes: 100, free: 1e6, kept: [11, 19], logged: [17, 13, 29, "proofs-over-limit"] },
	{ maxBytes: 300, free: 0, kept: [13, 17, 19], logged: [11, 29] },
	{ maxBytes: 300, free: 0, isBrief: true, kept: [11, 13, 17, 19], logged: [29, "proofs-over-limit"] },
	{ maxBytes: 700, free: -500, isBrief: true, kept: [11, 13, 17, 19, 29], logged: [] },
	{ maxBytes: 100, free: 1e6, primes: [17, 29], kept: [11, 19], logged: [13, "proofs-over-limit"] },
])("keeps $kept with a limit of $maxBytes and $free bytes free, and logs $logged", async (row) => {
	const { maxBytes, free, isBrief, primes = [], kept, logged } = row;
	const folder = mkdtempSync(join(tmpdir(), "gimps-prune-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	for (const [exponent, markers] of Object.entries<object>(row.files ?? MARKERS)) {
		const proof = `PRP PROOF\nPOWER=1\nNUMBER=M${exponent}\n`.padEnd(100);
		for (const [extension, text] of Object.entries({ proof, ...markers })) {
			writeFileSync(join(folder, `${exponent}.${extension}`), text);
		}
		utimesSync(join(folder, `${exponent}.proof`), Number(exponent), Number(exponent));
	}
	mkdirSync(join(folder, "primes"));
	for (const exponent of primes) writeFileSync(join(folder, "primes", `M${exponent}.proof`), "");
	const events: unknown[] = [];
	const emit = (name: string, fields: object): void => {
		events.push("exponent" in fields ? fields.exponent : name);
	};
	const contextOf = (exponent: number) => ({
		isChecked: [CHECKED, 29, row.checked].includes(exponent),
		isInUse: exponent === row.inUse,
		isBeyondLimit: false,
		isFactored: exponent === row.factored,
		holders: exponent === row.held ? ["ann"] : [],
		isInClub: true,
	});
	const disk = { ...DISK, maxBytes, freeBytes: free, isShortageLasting: isBrief !== true };
	await pruneProofs(planRetention(await listProofs(folder, contextOf), disk), emit);

	expect(new Set(readdirSync(folder).flatMap((name) => Number.parseInt(name) || []))).toEqual(new Set(kept));
	expect(events).toEqual(logged);
});

const EXPORTED = { isExported: true };

it.for([
	["acknowledge", "that fits", {}, { size: 50 }, {}],
	["acknowledge", "that displaces an exported proof", EXPORTED, {}, {}],
	["acknowledge", "that displaces a stranger's proof", { origin: "stranger" }, {}, {}],
	["keep", "that would displace an unexported proof", { isKeptElsewhere: true }, {}, {}],
	["keep", "that has no room on the disk", {}, { size: 50 }, { freeBytes: 60 }],
	["acknowledge", "that displaces an exported proof on a full disk", EXPORTED, {}, { freeBytes: 20 }],
	["keep", "that a test needs the room for", {}, { size: 50 }, { testBytes: 1e6 }],
	["keep", "from a stranger that would displace an exported proof", EXPORTED, { kind: "stranger" }, {}],
	["delete", "that is verified and has no room", {}, { kind: "verified" }, {}],
	["acknowledge", "that an export requires", {}, { isRequired: true }, {}],
	["acknowledge", "that replaces a damaged file", {}, { isReplacement: true }, {}],
	["pass-on", "on a club's full relay", {}, { kind: "relayed" }, { workers: 0 }],
	["delete", "that exceeds that relay's limit", {}, { kind: "relayed", size: 151 }, { workers: 0 }],
	["delete", "on that relay's full disk", {}, { kind: "relayed" }, { workers: 0, freeBytes: 100 }],
	["acknowledge", "on a public relay", {}, { kind: "relayed" }, { isInClub: false }],
] as const)("decides to %s a download %s", ([action, , ofStored, ofDownload, ofDisk]) => {
	const stored = { origin: "member", size: 100, storedAt: 0, ...ofStored } as ProofFacts;
	const download = { size: 100, kind: "member", isRequired: false, isReplacement: false, ...ofDownload } as const;
	expect(planRetention([stored], { ...DISK, ...ofDisk }, download)).toMatchObject({
		download: { action },
		deletions: [],
	});
});

it.for([
	[true, "a club's relay", {}, {}],
	[false, "a relay whose proofs are exported", EXPORTED, {}],
	[true, "a relay on a full disk", {}, { maxBytes: 1e6, freeBytes: 110 }],
	[false, "that relay after an export", EXPORTED, { maxBytes: 1e6, freeBytes: 110 }],
	[false, "a member with workers", {}, { workers: 1 }],
	[false, "a public relay", {}, { isInClub: false }],
] as const)("warns of a full limit (%s) on %s", ([isRelayFull, , ofStored, ofDisk]) => {
	const stored = { origin: "member", size: 100, storedAt: 0, ...ofStored } as ProofFacts;
	expect(planRetention([stored], { ...DISK, workers: 0, ...ofDisk })).toMatchObject({ isRelayFull });
});
