// The built pages use nothing that the oldest supported browsers lack. If this fails, avoid the
// feature, or add it to src/web/compatibility/polyfills.js.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { gunzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { ROOT } from "../helpers/daemon-process.ts";
import { tooNewInScript, tooNewInSources, tooNewInStyles } from "./too-new.ts";

const read = (path: string): string => readFileSync(`${ROOT}${path}`, "utf8");
/** Without these a page only looks a little different. */
const COSMETIC_STYLES =
	/^(cursor|outline|accent-color|resize|scrollbar-|text-wrap|text-size-adjust|overscroll-behavior|user-select|::?marker)/;
/** The code that uses these first tests whether the browser has them. */
const isDetected = (use: string): boolean => /(Uint8Array\.fromBase64|HTMLSelectElement\.showPicker)$/.test(use);
const essential = (styles: string): string[] =>
	tooNewInStyles(styles).filter((feature) => !COSMETIC_STYLES.test(feature));

test("the served pages and their workers", () => {
	const files = readdirSync(`${ROOT}dist/page/assets`).filter((file) => /\.(js|css)$/.test(file));
	expect(files.join()).toContain("node-worker");
	const check = (file: string): string[] =>
		(file.endsWith(".js") ? tooNewInScript : essential)(read(`dist/page/assets/${file}`)).filter(
			(use) => !isDetected(use),
		);
	expect(files.flatMap((file) => check(file).map((feature) => `${file}: ${feature}`))).toEqual([]);
});

test("no worker starts another one, which can hang in Firefox", () => {
	const workers = readdirSync(`${ROOT}dist/page/assets`).filter((file) => file.includes("worker-"));
	expect(workers.filter((file) => read(`dist/page/assets/${file}`).includes("new Worker("))).toEqual([]);
});

test("gossip.html and its worker", () => {
	const page = read("dist/standalone/standalone.html");
	const script = gunzipSync(Buffer.from(/atob\("([^"]+)"\)/.exec(page)![1]!, "base64")).toString();
	expect([...tooNewInScript(script), ...essential(/<style>(.*?)<\/style>/s.exec(page)![1]!)]).toEqual([]);
});

test("the sources of the pages", { tags: "long" }, () => {
	const polyfills = read("src/web/compatibility/polyfills.js");
	const isPolyfilled = (use: string): boolean =>
		polyfills.includes(`${use.split(" ")[1]!.replace(".", ".prototype.")} ??=`);
	expect(
		tooNewInSources(`${ROOT}src/web/tsconfig.json`).filter((use) => !isPolyfilled(use) && !isDetected(use)),
	).toEqual([]);
});

describe("the check", () => {
	test.for([
		["URL.parse(a)", "URL.parse"],
		["Response.json(a)", "Response.json"],
		["new Float16Array(1)", "Float16Array"],
		["requestIdleCallback(a)", "requestIdleCallback"],
		["navigator.getBattery()", "navigator.getBattery"],
		[`const worker = "Array.fromAsync(a)${" ".repeat(10_000)}"`, "Array.fromAsync"],
	] as const)("finds $1", ([script, feature]) => expect(tooNewInScript(script)).toContain(feature));

	test("accepts what is old enough, defined, or tested for", () => {
		expect(
			tooNewInScript("a.toSorted(); URL.parse ??= a; URL.parse(a); navigator.getBattery?.(); Object.values(a).map(b)"),
		).toEqual([]);
	});

	test("tells members of the same name apart by their types", { tags: "long" }, () => {
		const folder = join(temporaryFolder(), "web");
		mkdirSync(folder);

		const source = `document.createElement("canvas").getContext("2d")?.reset(); document.forms[0].reset();
			new Map().keys().map(String); [1].map(String); new Set().union(new Set()); "".isWellFormed();`;
		writeFileSync(join(folder, "page.ts"), source);
		writeFileSync(
			join(folder, "tsconfig.json"),
			JSON.stringify({ compilerOptions: { lib: ["esnext", "dom"], types: [] } }),
		);

		const features = tooNewInSources(join(folder, "tsconfig.json")).map((use) => use.split(" ")[1]);
		expect(features).toEqual(["CanvasRenderingContext2D.reset", "Iterator.map", "Set.union", "String.isWellFormed"]);
	});

	test("finds styles", () => {
		expect(tooNewInStyles("a:has(b){field-sizing:content;color:light-dark(red,blue);display:grid}")).toEqual(
			expect.arrayContaining([":has", "field-sizing", "light-dark("]),
		);
	});
});

test.for([
	`["http://0x7f.1/", "http://[::ffff:1.2.3.4]/", "http://[", "relative"].map((url) => URL.parse(url)?.href)`,
	`(async (response) => [response.status, [...response.headers], await response.text()])(Response.json({ a: 1 }, { status: 503 }))`,
	String.raw`"a\uD83D \uD83D\uDE00 \uDE00".toWellFormed()`,
	`URL.parse("b", "http://a/").href`,
	`[...Map.groupBy(new Set([1, 2, 3, 4]), (item, index) => (item + 2 * index) % 2)]`,
	`Object.groupBy(["a", "__proto__", "a"], (item) => item)`,
	`[1, 5, undefined].map((length) => [...new Uint8Array(Uint8Array.of(1, 2, 3).buffer.transfer(length))])`,
	`(({ promise, resolve }) => (resolve(7), promise))(Promise.withResolvers())`,
])("the polyfills give the same as the real functions for %s", async (expression) => {
	const polyfills = read("src/web/compatibility/polyfills.js");
	const removal = polyfills.match(/^[\w.]+(?= \?\?=)/gm)!.map((name) => `delete ${name};`);

	// These two classes are the test's own, so they must stay intact. A bound class has no static
	// methods of its own.
	const withoutStatics = (type: new (...args: never[]) => object): unknown =>
		Object.setPrototypeOf(type.bind(null), Function.prototype);
	const globals = { URL: withoutStatics(URL), Response: withoutStatics(Response), Headers };
	const polyfilled = await runInNewContext([...removal, polyfills, expression].join("\n"), globals);
	expect(JSON.stringify(polyfilled)).toBe(JSON.stringify(await runInNewContext(expression, { URL, Response })));
});
