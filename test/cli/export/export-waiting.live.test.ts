// How `results --export --all` waits for a node that takes its time over a proof, or deletes it.
import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { ProofSource } from "../../../src/cli/export/proof-source.ts";
import { serveChannel } from "../../../src/control/channel.ts";
import { lockFolder } from "../../../src/storage/data-folder.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { TestBed } from "../../helpers/test-bed.ts";

test("an export asks the node rarely, and tells fetching from verifying", async () => {
	const bed = new TestBed();
	onTestFinished(() => bed.close());

	const nodeFolder = bed.folder();
	const lock = await lockFolder(nodeFolder);
	onTestFinished(() => lock.release());

	const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
	onTestFinished(() => write.mockRestore());

	const output = (): string => write.mock.calls.map(([text]) => String(text)).join("");
	const path = (extension: string): string => join(nodeFolder, `hash.${extension}`);
	let questions = 0;

	// The node takes each step only after the export has reported the one before.
	const answer = async () => {
		questions++;
		if (output().includes("to verify")) {
			renameSync(path("waiting"), path("verified"));
		} else if (output().includes("to fetch")) {
			for (const each of ["waiting", "proof"]) writeFileSync(path(each), "");
		}
		return { lines: [] };
	};

	onTestFinished(serveChannel(nodeFolder, answer, expect.unreachable));
	const { signal } = new AbortController();
	const source = new ProofSource({ nodeFolder, dataDir: nodeFolder, proved: new Map(), signal });
	const proof = { file: path("proof"), hash: "hash", power: 3, bytes: 1 };
	expect(await source.fetch("key", 9_697, proof, () => existsSync(path("verified")))).toBeNull();
	expect(output().match(/waiting for the node to \w+/g)).toEqual(
		["fetch", "verify"].map((step) => `waiting for the node to ${step}`),
	);
	expect(questions).toBeLessThan(20);
});

test.for(["whole", "wh"])("a proof that is deleted while it is read (%s) is reported as deleted", async (content) => {
	const nodeFolder = temporaryFolder();
	const proof = { file: join(nodeFolder, "a.proof"), hash: hash("sha256", "whole", "base64url"), power: 3, bytes: 5 };
	const { signal } = new AbortController();
	const source = new ProofSource({ nodeFolder, dataDir: nodeFolder, proved: new Map(), signal });

	// A named pipe opens only once the export has begun to read it.
	spawnSync("mkfifo", [proof.file]);
	const problem = source.verify("key", { kind: "PRP", exponent: 9_697, res64: "0".repeat(16), shift: 1 }, proof);
	const pipe = await open(proof.file, "w");
	rmSync(proof.file);
	await pipe.writeFile(content);
	await pipe.close();

	expect(await problem).toBe("deleted");
});
