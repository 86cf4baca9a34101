// The static files of the pages: what a class costs the server, and the licences that go with them.
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { listen } from "../../src/http/http.ts";
import { readPageFile } from "../../src/http/page-files.ts";

test("Python is compressed once for a whole class, and comes with its licences", async () => {
	const responses = await Promise.all(Array.from({ length: 100 }, () => readPageFile("pyodide.js", true)));
	const bodies = [...new Set(responses.map((response) => response!.body))];
	expect(bodies.length).toBe(1);
	const start = gunzipSync(bodies[0] as Uint8Array).toString("utf8", 0, 5_000);
	expect(start).toMatch(/Mozilla Public License[^]*PYTHON SOFTWARE FOUNDATION LICENSE/);
});

test("a browser that has a file does not get it again", async () => {
	const server = await listen({ host: "127.0.0.1", port: 0 }, async () => (await readPageFile("gossip.html", true))!);
	try {
		const get = async (etag: string) => {
			const response = await fetch(server.url, { headers: { "if-none-match": etag } });
			return { status: response.status, etag: response.headers.get("etag")!, text: await response.text() };
		};
		const first = await get('"another"');
		expect(first.status).toBe(200);
		expect(await get(first.etag)).toEqual({ status: 304, etag: first.etag, text: "" });
	} finally {
		await server.close();
	}
});

test.each([
	["gossip.html", "preact"],
	["LICENSES.txt", "preact"],
	["LICENSES.txt", "@noble/hashes"],
])("%s has the copyright notice of %s", async (file, name) => {
	const [notice] = /Copyright.*/.exec(
		readFileSync(new URL(`../../node_modules/${name}/LICENSE`, import.meta.url), "utf8"),
	)!;
	expect(Buffer.from((await readPageFile(file, false))!.body as Uint8Array).toString()).toContain(notice);
});
