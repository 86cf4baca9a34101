// The retention policy: which stored files are deleted, and what becomes of a download.
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { listProofs } from "../../../../src/daemon/compute/proofs/list-proofs.ts";
import { planRetention, type ProofFacts } from "../../../../src/daemon/compute/proofs/retention.ts";

/** By exponent, oldest first. Each proof has 100 bytes. 1.12.0 has exported that of 13. */
const MARKERS = {
	11: { own: "" },
	13: { own: "", exported: "" },
	17: { waiting: "member" },
	19: { verified: "00000000000000AB" },
	23: { waiting: "stranger" },
};
const DISK = { maxBytes: 150, workers: 1, isInClub: true, freeBytes: 1e6, testBytes: 0, reservedBytes: 0 };
const CACHE = { isOpenAtGimps: false };

it.for([
	["a club's needed proofs, whatever the limit", { maxBytes: 0 }, [11, 13, 17, 19]],
	["them on a full disk", { maxBytes: 1e6, freeBytes: 0, testBytes: 1e6 }, [11, 13, 17, 19]],
	["only its own outside a club", { maxBytes: 0, isInClub: false }, [11, 13]],
	["no uploaded proof beyond the limit", { maxBytes: 0, uploaded: [11, 17] }, [13, 19]],
	["no proof of a factored number beyond the limit", { maxBytes: 0, factored: 13 }, [11, 17, 19]],
	["an uploaded proof that is in use", { maxBytes: 0, uploaded: [11, 17], inUse: 17 }, [13, 17, 19]],
	["uploaded proofs within the limit", { maxBytes: 500, uploaded: [11, 17] }, [11, 13, 17, 19, 23]],
	["an uploaded proof longer if it is unchecked", { maxBytes: 400, uploaded: [11, 17], checked: 11 }, [13, 17, 19, 23]],
	["no borrowed proof", { maxBytes: 500, borrowed: 19 }, [11, 13, 17, 23]],
	["a borrowed proof that is in use", { maxBytes: 400, borrowed: 19, inUse: 19 }, [11, 13, 17, 19, 23]],
	["no cache without room", { ...CACHE, maxBytes: 0 }, []],
	["its own newest proof longest in the cache", { ...CACHE, maxBytes: 100 }, [13]],
	["a proof in the cache longer if it awaits its check", { ...CACHE, maxBytes: 300 }, [11, 13, 17]],
	["unchecked proofs longer than its checked one", { ...CACHE, maxBytes: 300, checked: 13 }, [11, 17, 19]],
	["a stranger's proof shortest", { ...CACHE, maxBytes: 400, checked: 13 }, [11, 13, 17, 19]],
	["only the cache that a test leaves room for", { ...CACHE, maxBytes: 1e6, freeBytes: 0, testBytes: 300 }, [13]],
	["the cache for a test that is not planned", { ...CACHE, maxBytes: 500, reservedBytes: 1e9 }, [11, 13, 17, 19, 23]],
] as const)("keeps %s", async ([, row, kept]) => {
	const folder = mkdtempSync(join(tmpdir(), "gimps-prune-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	for (const [exponent, markers] of Object.entries<object>(MARKERS)) {
		const proof = `PRP PROOF\nPOWER=1\nNUMBER=M${exponent}\n`.padEnd(100);
		for (const [extension, text] of Object.entries({ proof, ...markers })) {
			writeFileSync(join(folder, `${exponent}.${extension}`), text);
		}
		utimesSync(join(folder, `${exponent}.proof`), Number(exponent), Number(exponent));
	}
	if (row.borrowed !== undefined) writeFileSync(join(folder, `${row.borrowed}.borrowed`), "");

	const disk = { ...DISK, ...row };
	const listed = await listProofs(folder, (exponent) => ({
		isChecked: exponent === row.checked,
		isInUse: exponent === row.inUse,
		isFactored: exponent === row.factored,
		isUploaded: row.uploaded?.includes(exponent) ?? false,
		isOpenAtGimps: row.isOpenAtGimps ?? true,
		holders: ["ann"],
		isInClub: disk.isInClub,
	}));
	const { deletions } = planRetention(listed, disk);
	expect(listed.filter((proof) => !deletions.includes(proof)).map(({ exponent }) => exponent)).toEqual(kept);
});

const UPLOADED = { isUploaded: true };

it.for([
	["acknowledge", "that fits", {}, { size: 50 }, {}],
	["acknowledge", "that displaces an uploaded proof", UPLOADED, {}, {}],
	["acknowledge", "that displaces a stranger's proof", { origin: "stranger", isForGimps: false }, {}, {}],
	["keep", "that would displace a needed proof", {}, {}, {}],
	["keep", "that has no room on the disk", {}, { size: 50 }, { freeBytes: 60 }],
	["acknowledge", "that displaces an uploaded proof on a full disk", UPLOADED, {}, { freeBytes: 20 }],
	["keep", "that a test needs the room for", {}, { size: 50 }, { reservedBytes: 1e6 }],
	["keep", "from a stranger that would displace an uploaded proof", UPLOADED, { kind: "stranger" }, {}],
	["delete", "that is verified and has no room", {}, { kind: "verified" }, {}],
	["borrow", "that an export requires", {}, { isForExport: true }, {}],
	["acknowledge", "that an export requires, and that fits", {}, { isForExport: true, size: 50 }, {}],
	["acknowledge", "that proves a prime", {}, { isOfPrime: true }, {}],
	["acknowledge", "that displaces a checked proof of the cache", { isForGimps: false, isChecked: true }, {}, {}],
	["acknowledge", "that replaces a damaged file", {}, { isReplacement: true }, {}],
	["pass-on", "on a club's full relay", {}, { kind: "relayed" }, { workers: 0 }],
	["delete", "that exceeds that relay's limit", {}, { kind: "relayed", size: 151 }, { workers: 0 }],
	["delete", "on that relay's full disk", {}, { kind: "relayed" }, { workers: 0, freeBytes: 100 }],
	["acknowledge", "on a public relay", {}, { kind: "relayed" }, { isInClub: false }],
] as const)("decides to %s a download %s", ([action, , ofStored, ofDownload, ofDisk]) => {
	const stored = { origin: "member", size: 100, storedAt: 0, isForGimps: true, ...ofStored } as ProofFacts;
	const download = {
		size: 100,
		kind: "member",
		isOfPrime: false,
		isForExport: false,
		isReplacement: false,
		...ofDownload,
	} as const;
	expect(planRetention([stored], { ...DISK, ...ofDisk }, download)).toMatchObject({
		download: action,
		deletions: [],
	});
});

it.for([
	[true, "a club's relay", {}, {}],
	[false, "a relay whose proofs are uploaded", UPLOADED, {}],
	[true, "a relay on a full disk", {}, { maxBytes: 1e6, freeBytes: 110 }],
	[false, "that relay after an upload", UPLOADED, { maxBytes: 1e6, freeBytes: 110 }],
	[false, "a relay that is full of cached proofs", { isForGimps: false }, {}],
	[false, "a member with workers", {}, { workers: 1 }],
	[false, "a public relay", {}, { isInClub: false }],
] as const)("warns of a full limit (%s) on %s", ([isRelayFull, , ofStored, ofDisk]) => {
	const stored = { origin: "member", size: 100, storedAt: 0, isForGimps: true, ...ofStored } as ProofFacts;
	expect(planRetention([stored], { ...DISK, workers: 0, ...ofDisk })).toMatchObject({ isRelayFull });
});
