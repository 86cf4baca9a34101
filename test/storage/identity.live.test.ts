// The node's key file, and signatures.
import { spawnSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { chmod, readdir, readFile, readlink, rename, stat, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { type Identity, openIdentity } from "../../src/storage/identity.ts";
import { hashText, verifyText } from "../../src/storage/signatures.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";

describe("a node's identity", () => {
	let folder = "";
	let path = "";
	const reports: string[] = [];
	const open = (): Identity => openIdentity({ folder, onReport: (line) => reports.push(line) });
	const refused = (message: string) =>
		expect.objectContaining({ name: "StorageError", message: expect.stringContaining(message) });

	beforeEach(() => {
		folder = join(temporaryFolder(), "made by it");
		path = join(folder, "identity.pem");
		reports.length = 0;
	});

	it("is created once, readable only by its owner, and stays the same", async () => {
		const first = open();
		expect(first.publicKey).toMatch(/^[\w-]{43}$/);
		expect((await stat(path)).mode & 0o777).toBe(0o600);
		expect(await readdir(folder)).toEqual(["identity.pem"]);

		const bytes = await readFile(path);
		const second = open();
		expect(second.publicKey).toBe(first.publicKey);
		expect(second.sign("text")).toBe(first.sign("text"));
		expect(await readFile(path)).toEqual(bytes);
		expect(reports).toEqual([]);
	});

	it("is moved aside if two nodes used it, and replaced by a new one", async () => {
		const retired = open();
		const bytes = await readFile(path);
		const next = openIdentity({
			folder,
			whyRetired: (key) => (key === retired.publicKey ? "forked" : null),
			onReport: (line) => reports.push(line),
		});
		expect(next.publicKey).not.toBe(retired.publicKey);
		expect(open().publicKey).toBe(next.publicKey);

		const [aside] = (await readdir(folder)).filter((name) => name !== "identity.pem");
		expect(await readFile(join(folder, aside!))).toEqual(bytes);
		expect(reports).toEqual([expect.stringContaining(join(folder, aside!))]);
	});

	it("has a standard format", () => {
		const { publicKey } = open();
		const openssl = spawnSync("openssl", ["pkey", "-in", path, "-pubout", "-outform", "DER"]);
		if (openssl.error !== undefined) return;
		expect(openssl.stdout.subarray(-32).toString("base64url")).toBe(publicKey);
	});

	it("is made unreadable to others again if they could read it, with a message", async () => {
		const { publicKey } = open();
		await chmod(path, 0o644);
		expect(open().publicKey).toBe(publicKey);
		expect((await stat(path)).mode & 0o777).toBe(0o600);
		expect(reports).toEqual([`other users could read this node's private key ${path}; its mode is 600 again`]);

		open();
		expect(reports).toHaveLength(1);
	});

	it("is never replaced if it cannot be read", async () => {
		open();
		const rsa = generateKeyPairSync("rsa", { modulusLength: 1_024 }).privateKey.export({
			type: "pkcs8",
			format: "pem",
		});
		for (const content of ["", "not a key", (await readFile(path, "utf8")).slice(0, 60), rsa]) {
			await writeFile(path, content);
			expect(open).toThrow(refused(`cannot use the key ${path}`));
			expect(await readFile(path, "utf8")).toBe(content);
		}
		expect(() => openIdentity({ folder: path, onReport: () => undefined })).toThrow(
			refused("is a file where a folder is needed"),
		);
	});

	it("is not replaced if it is a link to a file that is missing, as on a disk that is not mounted", async () => {
		const { publicKey } = open();
		const elsewhere = join(folder, "..", "elsewhere.pem");
		await rename(path, elsewhere);
		await symlink(elsewhere, path);
		expect(open().publicKey).toBe(publicKey);

		await rename(elsewhere, `${elsewhere}.unmounted`);
		expect(open).toThrow(refused("cannot use the key"));
		expect(await readlink(path)).toBe(elsewhere);
	});

	it("creates signatures that everybody can verify", async () => {
		const { publicKey, ...identity } = open();
		const sign = (signed: string) => identity.sign(signed);
		const text = 'a "text" with ü and \u{1f600}';
		const sig = sign(text);
		expect(sig).toMatch(/^[\w-]{86}$/);
		expect(await verifyText(publicKey, text, sig)).toBe(true);
		expect(await verifyText(publicKey, `${text} `, sig)).toBe(false);
		expect(await verifyText(publicKey, text, sign("another"))).toBe(false);

		const many = await Promise.all(
			Array.from({ length: 200 }, (_, at) => verifyText(publicKey, `${at % 2}`, sign(`${(at % 3) % 2}`))),
		);
		expect(many).toEqual(Array.from({ length: 200 }, (_, at) => at % 2 === (at % 3) % 2));
	});

	it("is verified strictly: malformed or differently encoded signatures are refused", async () => {
		const { publicKey, ...identity } = open();
		const sign = (signed: string) => identity.sign(signed);
		const sig = sign("text");

		const changeLastCharacter = (text: string, to: (code: number) => number) => {
			const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
			return text.slice(0, -1) + (letters[to(letters.indexOf(text.at(-1) ?? ""))] ?? "");
		};

		// The lowest bits of the last character do not belong to the signature.
		const nonCanonicalKey = changeLastCharacter(publicKey, (code) => code ^ 1);
		const nonCanonicalSig = changeLastCharacter(sig, (code) => code ^ 1);
		expect(Buffer.from(nonCanonicalKey, "base64url")).toEqual(Buffer.from(publicKey, "base64url"));
		expect(Buffer.from(nonCanonicalSig, "base64url")).toEqual(Buffer.from(sig, "base64url"));

		for (const key of [nonCanonicalKey, "", "A", `${publicKey}=`, "A".repeat(43), "_".repeat(42), "not base64!"]) {
			expect(await verifyText(key, "text", sig), key).toBe(false);
		}

		for (const other of [nonCanonicalSig, "", "A", `${sig}==`, "A".repeat(86), sig.slice(1)]) {
			expect(await verifyText(publicKey, "text", other), other).toBe(false);
		}
	});
});

describe("the hash of a text", () => {
	it("is the SHA-256 of its UTF-8 bytes in base64url", () => {
		// The example "abc" of FIPS 180-2, and the empty text.
		const toBase64url = (hex: string) => Buffer.from(hex, "hex").toString("base64url");
		expect(hashText("abc")).toBe(toBase64url("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"));
		expect(hashText("")).toBe("47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU");
		expect(hashText("ü")).toBe(hashText(Buffer.from([0xc3, 0xbc]).toString("utf8")));
	});
});
