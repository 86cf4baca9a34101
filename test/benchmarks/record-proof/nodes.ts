// Two real nodes: one offers a made-up proof, and the other fetches, checks and refuses it. The proof
// is said to be that of a prime, so that the receiver checks it without having workers of its own.
import { hash } from "node:crypto";
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { withChecksum } from "../../../src/engine/checksums.ts";
import { decodeSave, encodeSave } from "../../../src/engine/saves/save-file.ts";
import { encodeRecord } from "../../../src/search/large-records.ts";
import { type PublishedProof, proofToWire } from "../../../src/search/payloads.ts";
import { openNodeDatabase } from "../../../src/storage/node-database.ts";
import { JournalMaker } from "../../storage/journal-maker.ts";
import type { DaemonProcess } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { descendants } from "../../helpers/process-tree.ts";
import type { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";
import type { MadeUpProof } from "./build.ts";
import { Meter } from "./meter.ts";

/** The pause between requests grows by a tenth up to the maximum. More requests would slow down a long check. */
const POLL_MS = { first: 100, max: 2_000 };
/** Far more than any transfer takes. A node does not fetch the proof of a number with a tiny factor. */
const TRANSFER_TIMEOUT_MS = 1_800_000;

export async function transferAndCheck(proof: MadeUpProof, squarings: number, bed: TestBed): Promise<void> {
	const dataDir = bed.folder();
	const port = await freePorts(2);
	const senderFolder = join(dataDir, `node-${port}`);
	const folder = join(dataDir, `node-${port + 1}`);
	const key = join(dataDir, "club.key");
	await bed.run(["key", key]).ended;
	const start = (...args: string[]): Promise<DaemonProcess> =>
		bed.run([...args, "--data-dir", dataDir, "--network-key", key, "--workers", "0", "--http", "0"]).listening();
	const startReceiver = (): Promise<DaemonProcess> => start("--port", `${port + 1}`, "--peers", `${port}`);

	const offer = await publish(proof, senderFolder);
	const sender = await start("--port", `${port}`);
	let receiver = await startReceiver();
	{
		using sending = new Meter(sender.pid, senderFolder);
		using receiving = new Meter(receiver.pid, folder);
		const isComplete = (): boolean => statSync(join(folder, "proofs", `${offer.hash}.proof`)).size === offer.bytes;
		await until("the proof has arrived", isComplete, TRANSFER_TIMEOUT_MS);
		sending.endStep("sending");
		receiving.endStep("receiving");
	}

	// A proof that fails is checked twice, and each attempt has its own final squarings.
	for (const step of ["first folding", "first verdict and second folding", "second verdict"]) {
		if (await measureCheck(receiver, folder, step, squarings, Math.ceil(proof.exponent / 2 ** proof.power))) {
			return console.log("the proof is refused, as expected");
		}
		await receiver.end("SIGTERM");
		await skipSquarings(folder);
		receiver = await startReceiver();
	}
	throw new Error(`the proof was not refused: ${receiver.stdout}`);
}

/** Puts the proof and its records into a node's folder, as the end of a test does. */
async function publish({ exponent, power, file }: MadeUpProof, folder: string): Promise<PublishedProof> {
	const content = readFileSync(file);
	const offer = { exponent, power, bytes: content.length, hash: hash("sha256", content, "base64url") };
	mkdirSync(join(folder, "proofs"), { recursive: true });
	writeFileSync(join(folder, "proofs", `${offer.hash}.proof`), content);

	const journal = new JournalMaker();
	writeFileSync(join(folder, "identity.pem"), journal.pem, { mode: 0o600 });

	const batch = journal.batch([encodeRecord([exponent, "R", "0000000000000001", 1]), encodeRecord(proofToWire(offer))]);
	const database = await openNodeDatabase({ folder, onReport: console.error });
	await database.write({ batches: [batch] }, { durable: true });
	await database.close();
	return offer;
}

/**
 * Measures the compute process up to its next run of `runLength` squarings, and then `squarings` of
 * these. Returns whether the node has refused the proof by then.
 */
async function measureCheck(
	node: DaemonProcess,
	folder: string,
	step: string,
	squarings: number,
	runLength: number,
): Promise<boolean> {
	const pid = await until("a compute process runs", () => descendants(node.pid)[0]);
	using meter = new Meter(pid, folder);
	const before = await waitForSquarings(node, 1);
	meter.endStep(step);
	if (before === "refused") return true;

	const after = await waitForSquarings(node, before + squarings);
	if (after === "refused") {
		meter.endStep("the rest of the check");
		return true;
	}

	const secondsEach = meter.endStep(`${after - before} squarings`) / (after - before);
	console.log(`all ${runLength}, extrapolated: ${Math.round(secondsEach * runLength)} processor s`);
	return false;
}

/** Returns the node's squarings once they reach `count`. Throws if the check ends without a refusal. */
async function waitForSquarings(node: DaemonProcess, count: number): Promise<number | "refused"> {
	const isRefused = (): boolean => node.stdout.includes('"msg":"proof refused"');
	for (let pauseMs = POLL_MS.first; ; pauseMs = Math.min(1.1 * pauseMs, POLL_MS.max)) {
		// The compute process ends soon after its verdict, and must be measured before that.
		if (await until("the proof is refused", isRefused, pauseMs).catch(() => false)) return "refused";

		const otherEnd = node.log.find(({ msg }) => msg === "proof failed" || msg === "proof verified");
		if (otherEnd !== undefined) throw new Error(JSON.stringify(otherEnd));

		const metrics = await (await node.fetch("/metrics")).text();
		const squarings = Number(/^gimps_node_squarings_total\S* (\d+)/m.exec(metrics)![1]);
		if (squarings >= count) return squarings;
	}
}

/** Moves the saves of a stopped check to the end of their runs. The proof is false with any residue. */
async function skipSquarings(folder: string): Promise<void> {
	for (const path of globSync(join(folder, "claims", "tests", "verify-*.save"))) {
		const save = decodeSave(readFileSync(path));
		const current = withChecksum({ ...save.state.current, iteration: save.iterations });
		await writeFile(path, encodeSave({ ...save, state: { ...save.state, current, verified: current } }));
	}
}
