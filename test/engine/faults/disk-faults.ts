// Flips a bit in one of the files of a data folder.
import { hash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { flipBit, type Target } from "./moments.ts";

const DIGEST_BYTES = 32;

/**
 * The disk may damage any file. A file that ends with its SHA-256 may also have been damaged before
 * that was computed. With `hasOldSaves`, it may be a save as version 1.1.0 wrote it.
 */
export function targetsOnDisk(dataDir: string, hasOldSaves: boolean): Target[] {
	const files = readdirSync(dataDir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
	return files.flatMap(({ parentPath, name }) => {
		const kind = name.replace(/^.*?(?=\.[a-z])/, "");
		const target = (how: string, change: (bytes: Buffer, random: () => number) => Buffer): Target => ({
			name: `file *${kind}${how}`,
			flip(random) {
				const path = join(parentPath, name);
				const bytes = readFileSync(path);
				if (bytes.length > 2 * DIGEST_BYTES) writeFileSync(path, change(bytes, random));
			},
		});

		const targets = [target("", flipInFile)];
		if (/\.(save|stage|residue)$/.test(name)) targets.push(target(", before its SHA-256", flipBeforeDigest));

		if (hasOldSaves && name.endsWith("-prp.save")) {
			targets.push(target(" of version 1.1.0", (bytes, random) => flipBeforeDigest(asOldSave(bytes), random)));
		}

		return targets;
	});
}

/** A third of the flips in a save are in the digits of its header. */
function flipInFile(bytes: Buffer, random: () => number): Buffer {
	const header = /^gimps-node.*\n.*\n/.exec(bytes.toString("latin1"))?.[0] ?? "";
	const digits = [...header.replace(/"history.*/, "").matchAll(/\d/g)];
	const inHeader = digits[Math.floor(3 * random() * digits.length)]?.index;
	const anywhere = Math.floor(random() * bytes.length);
	if (inHeader === undefined) flipBit(bytes.subarray(anywhere, anywhere + 1), random);
	else bytes[inHeader]! ^= 1 << (random() * 3);
	return bytes;
}

function flipBeforeDigest(bytes: Buffer, random: () => number): Buffer {
	const body = flipInFile(bytes.subarray(0, -DIGEST_BYTES), random);
	return Buffer.concat([body, hash("sha256", body, "buffer")]);
}

function asOldSave(bytes: Buffer): Buffer {
	return Buffer.from(bytes.toString("latin1").replace(/,"checksums":\{.*?\}/, ""), "latin1");
}
