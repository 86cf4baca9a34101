// Downloads and submissions that come as zip archives.
import { TextReader, Uint8ArrayWriter, ZipWriter } from "@zip.js/zip.js/lib/zip-core-custom.js";
import { expect, test } from "vitest";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { readChosenFiles } from "../../../src/web/course/grading/chosen-files.ts";
import { zipFiles } from "../../../src/teaching/grading/feedback-files.ts";
import { seedsOf } from "../../simulation/seeds.ts";
import { generateClass, prefixed } from "./classes.ts";
import { type Files, zipOf } from "./handed-in.ts";

const CODE = solutionOf("py");
const WORK = { "respond.py": CODE };

function readClass(files: Files) {
	const chosen = Object.entries(files).map(([path, content]) =>
		Object.assign(new File([Buffer.from(content)], path), { webkitRelativePath: path }),
	);
	return readChosenFiles(chosen);
}

async function read(files: Files) {
	return (await readClass(files)).works.map(({ solutions }) => solutions[0]!.submission);
}

/** Sets the compression method of each file. */
async function withMethod(method: number, files: Files): Promise<Buffer> {
	const zip = await zipOf(files);
	zip.writeUInt16LE(method, 8);
	zip.writeUInt16LE(method, zip.indexOf("PK\x01\x02") + 10);
	return zip;
}

async function link(): Promise<Buffer> {
	const zip = await zipOf({ "respond.py": "../bob/respond.py" });
	zip.writeUInt16LE(0o120_777, zip.indexOf("PK\x01\x02") + 40);
	return zip;
}

function replaced(bytes: Buffer, from: string, to: string): Buffer {
	return Buffer.from(bytes.toString("latin1").replaceAll(from, to), "latin1");
}

/** The directory of this archive declares a wrong size for each file. */
async function declaring(bytes: number, files: Files): Promise<Buffer> {
	const zip = await zipOf(files);
	for (let at = zip.indexOf("PK\x01\x02"); at !== -1; at = zip.indexOf("PK\x01\x02", at + 1)) {
		zip.writeUInt32LE(bytes, at + 24);
	}
	return zip;
}

function numbered(count: number, ending: string): Files {
	return Object.fromEntries(Array.from({ length: count }, (_, index) => [`${index}${ending}`, ""]));
}

async function encrypted(): Promise<Uint8Array> {
	const writer = new ZipWriter(new Uint8ArrayWriter(), { password: "secret", zipCrypto: true, useWebWorkers: false });
	await writer.add("respond.py", new TextReader(CODE));
	return writer.close();
}

async function nested(depth: number): Promise<Buffer> {
	return zipOf(depth === 1 ? WORK : { "work.zip": await nested(depth - 1) });
}

test("a zip gives the rows of its folder, with or without that folder in it", { tags: "long" }, async () => {
	for (const seed of seedsOf(8, 8, 24)) {
		const { files } = generateClass(seed);
		for (const inside of [files, prefixed("all/", files)]) {
			const rows = JSON.stringify(await read({ "c.zip": await zipOf(inside) })).replaceAll(/c\.zip(\/all)?/g, "c");
			expect(JSON.parse(rows), `seed ${seed}`).toEqual(await read(prefixed("c/", files)));
		}
	}
});

test.each<[string, () => Promise<Uint8Array>, string]>([
	["cut off", async () => (await zipOf(WORK)).subarray(0, 200), "damaged"],
	["changed", async () => replaced(await zipOf(WORK, false), "ttl - 1", "ttl - 2"), "damaged"],
	["larger than it says", () => declaring(10, WORK), "damaged"],
	["encrypted", encrypted, "encrypted"],
	["one large file", () => declaring(4e9, WORK), "larger than 1 MB"],
	["too much code", () => declaring(1e6, numbered(51, ".py")), "limit of 50 MB"],
	["a large archive", () => declaring(501e6, numbered(1, ".zip")), "limit of 500 MB"],
	["compressed with bzip2", () => withMethod(12, WORK), "compression method"],
	["compressed with Deflate64", () => withMethod(9, WORK), "Deflate64; extract it"],
	["only a link", link, "it is a link"],
	["too many folders", () => zipOf(numbered(7_000, "/a".repeat(15)), false), "limit of 100000 entries"],
	["too many texts", () => zipOf(numbered(20_001, ".txt"), false), "limit of 20000 files"],
	["nested too deeply", () => nested(4), "limit of 4 nested"],
])("an archive that is %s costs only its own row, which names the cause", { tags: "long" }, async (_, make, cause) => {
	const download = await zipOf({ "ann.py": CODE, "bob.zip": await make(), "cy.zip": await nested(3) });
	const rows = [
		{ code: CODE },
		{ file: expect.stringContaining("bob.zip"), reason: expect.stringContaining(cause) },
		{ code: CODE },
	];
	expect(await read({ "c.zip": download })).toMatchObject(rows);
});

test.each([
	["..\\bob\\", "bob/"],
	["../bob/", "bob/"],
	["/./bob/", "bob/"],
	["J\u00C3\u00BCrge/", "J\u00FCrge/"],
])("a name that begins with %s stays in its archive", async (start, folder) => {
	const zip = replaced(await zipOf({ "folder/respond.py": "" }), "folder/", start);
	expect(await read({ "c/ann.zip": zip, "c/bob/respond.py": CODE })).toMatchObject([
		{ file: `c/ann.zip/${folder}respond.py`, code: "" },
		{ file: "c/bob/respond.py", code: CODE },
	]);
});

test("the page's zip of texts can be read again", async () => {
	const texts = new Map([
		["M\u00FCller.py", CODE],
		["bob.py", "# \u2713"],
	]);
	const zip = await zipFiles(texts);
	expect(await read({ "c.zip": zip })).toMatchObject([
		{ code: "# \u2713" },
		{ file: "c.zip/M\u00FCller.py", code: CODE },
	]);
});

test("names in an unknown code page get one note", async () => {
	const zip = replaced(await zipOf({ "Muller.py": CODE, "Jurgen.py": CODE }), "Mul", "M\u0081l");
	// The flag that says that a name is UTF-8.
	for (const [signature, flagAt] of [
		["PK\x01\x02", 9],
		["PK\x03\x04", 7],
	] as const) {
		for (let at = zip.indexOf(signature); at !== -1; at = zip.indexOf(signature, at + 1)) zip[at + flagAt] = 0;
	}
	expect((await readClass({ "c.zip": zip })).notes).toEqual([expect.stringContaining("unknown code page")]);
	expect((await readClass({ "c.zip": await zipOf({ "M\u00FCller.py": CODE }) })).notes).toEqual([]);
});

test.each([true, false])(
	"a large archive in the download is read (compressed: %s)",
	{ tags: "long" },
	async (isCompressed) => {
		const work = {
			"hw/respond.py": `import util\n${CODE}`,
			"hw/node_modules/large": new Uint8Array(20e6),
			"hw/util.py": "STEP = 1",
			"hw/video.mp4": new Uint8Array(40e6),
		};
		const download = await zipOf({ "ann.zip": await zipOf(work, false), "bob.py": CODE }, isCompressed);
		expect(await read({ "c.zip": download })).toMatchObject([
			{ code: work["hw/respond.py"], helpers: { "util.py": "STEP = 1" } },
			{ code: CODE },
		]);
	},
);

test("a download that cannot be read is an error, wherever it was cut off", async () => {
	const own = await zipOf(WORK);
	const whole = await zipOf({ "ann.zip": own, "bob.zip": own }, false);
	for (let length = 0; length < whole.length; length += 97) {
		await expect(read({ "c.zip": whole.subarray(0, length) }), `${length} bytes`).rejects.toThrow(/c\.zip.*damaged/);
	}

	await expect(read({ "c.zip": await encrypted() })).rejects.toThrow("encrypted");
	await expect(read({ "c.tar.gz": "" })).rejects.toThrow("not a zip");
	await expect(read({ "c/all.tar.gz": "" })).rejects.toThrow("not a zip");
	await expect(read({ "c.zip.crdownload": whole })).rejects.toThrow("cannot be read");
});

test("an archive that has been unpacked gets no second row, unless it differs", async () => {
	const zip = await zipOf(WORK);
	const rows = await read({ "c/ann.zip": zip, "c/ann/respond.py": CODE, "c/bob.zip": zip, "c/bob/respond.py": "" });
	expect(rows.map(({ file }) => file)).toEqual(["c/ann/respond.py", "c/bob.zip/respond.py", "c/bob/respond.py"]);
});
