// Checks the architecture: which folder may import from which, that protocol and search are pure,
// and that the engine has a single interface.
import { readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { STEPS } from "../src/build/steps.ts";
import { type Import, readImports, typeScriptFiles } from "./helpers/import-graph.ts";

const src = fileURLToPath(new URL("../src/", import.meta.url));

const files = typeScriptFiles(src);

const read = (file: string): string => readFileSync(join(src, file), "utf8");
const topFolderOf = (file: string): string => file.split("/")[0]!;

/** The folder whose rules apply to a file. The handlers of an owner's commands use the whole daemon. */
function folderOf(file: string): string {
	const subfolder = file.split("/", 2).join("/");
	const hasOwnRules = subfolder in ALLOWED_IMPORTS && !file.startsWith("daemon/commands/");
	return hasOwnRules ? subfolder : topFolderOf(file);
}

/** The target is another file below src, "node:", "package", or the pure package "valibot". */
function importsOf(file: string): Import[] {
	return readImports(src, file).map((one) => {
		if (one.isFile || one.target === "valibot") return one;
		return { ...one, target: one.target.startsWith("node:") || isBuiltin(one.target) ? "node:" : "package" };
	});
}

const imports = files.flatMap(importsOf);

/**
 * The folders from which each folder may import, besides itself. Protocol and net do not import
 * from each other, nor from the engine: `daemon` and the folders above it connect them.
 */
const ALLOWED_IMPORTS: Readonly<Record<string, readonly string[]>> = {
	common: ["valibot"],
	platform: ["common", "node:"],
	build: ["common", "platform", "engine", "node:"],
	kernels: ["platform", "engine", "node:", "package"],
	protocol: ["common"],
	search: ["common", "protocol"],
	peer: ["common", "protocol", "net", "node:"],
	"search/core": ["common", "protocol", "peer", "search"],
	simulation: ["common", "protocol", "search", "search/core"],
	net: ["common", "platform", "node:", "package"],
	engine: ["common", "platform", "node:", "package"],
	storage: ["common", "platform", "protocol", "search", "node:"],
	gimps: ["common", "platform", "engine", "search", "storage", "node:", "package"],
	http: ["common", "platform", "daemon/logging", "daemon/state", "node:", "package"],
	options: ["common", "platform", "engine", "net", "search", "node:"],
	control: ["common", "platform", "options", "daemon/state", "storage", "node:"],
	"daemon/logging": ["common", "platform", "engine", "net", "search/core", "peer", "protocol", "node:", "package"],
	respond: ["common", "platform", "protocol", "daemon/logging", "node:", "package"],
	"daemon/compute": [
		"common",
		"platform",
		"options",
		"engine",
		"gimps",
		"search/core",
		"protocol",
		"daemon/logging",
		"search",
		"storage",
		"node:",
	],
	"daemon/state": [
		"common",
		"options",
		"engine",
		"gimps",
		"daemon/compute",
		"search/core",
		"peer",
		"protocol",
		"daemon/logging",
		"search",
		"storage",
		"node:",
	],
	daemon: [
		"common",
		"platform",
		"options",
		"control",
		"engine",
		"gimps",
		"http",
		"daemon/state",
		"daemon/compute",
		"net",
		"search/core",
		"peer",
		"protocol",
		"daemon/logging",
		"search",
		"storage",
		"respond",
		"node:",
		"package",
	],
	library: [
		"common",
		"platform",
		"options",
		"daemon",
		"engine",
		"daemon/state",
		"search/core",
		"protocol",
		"daemon/logging",
		"search",
		"simulation",
		"node:",
		"package",
	],
	cluster: [
		"common",
		"platform",
		"daemon/compute",
		"options",
		"http",
		"daemon/logging",
		"respond",
		"engine",
		"peer",
		"storage",
		"node:",
	],
	teaching: [
		"cluster",
		"peer",
		"common",
		"platform",
		"options",
		"engine",
		"http",
		"daemon/state",
		"daemon/compute",
		"net",
		"protocol",
		"daemon/logging",
		"search",
		"simulation",
		"storage",
		"respond",
		"node:",
		"package",
	],
	web: [
		"cluster",
		"daemon/logging",
		"peer",
		"common",
		"engine",
		"http",
		"daemon/state",
		"search/core",
		"protocol",
		"search",
		"simulation",
		"teaching",
		"respond",
		"node:",
		"package",
	],
	cli: [
		"cluster",
		"peer",
		"common",
		"platform",
		"options",
		"control",
		"daemon",
		"engine",
		"gimps",
		"http",
		"daemon/state",
		"daemon/compute",
		"net",
		"protocol",
		"daemon/logging",
		"search",
		"storage",
		"teaching",
		"node:",
		"package",
	],
};
const PURE = ["common", "search", "protocol", "search/core", "simulation"];

/** Any folder may import a limits.ts, because options take their defaults from these constants. */
const importsLimits = ({ target }: Import): boolean => target.endsWith("/limits.ts");

describe("each folder uses only those below it", () => {
	it("finds the imports", () => {
		expect(imports.length).toBeGreaterThan(100);
		expect(imports).toContainEqual({
			file: "protocol/node.ts",
			target: "protocol/base/node.ts",
			isFile: true,
			isTypeOnly: false,
		});
	});

	it.each([
		["top-level folders", topFolderOf],
		["folders with rules", folderOf],
	])("no two %s import each other, not even for a type or a limit, or through others", (_, groupOf) => {
		const arrows = imports.map(({ file, target }) => [groupOf(file), groupOf(target)] as const);
		const usedBy = (folder: string): string[] =>
			arrows.flatMap(([from, to]) => (from === folder && to !== from ? to : []));
		const reachesItself = (folder: string): boolean => {
			const reached = new Set(usedBy(folder));
			for (const each of reached) for (const next of usedBy(each)) reached.add(next);
			return reached.has(folder);
		};
		expect(Object.keys(ALLOWED_IMPORTS).filter(reachesItself)).toEqual([]);
	});

	it.each([...new Set(files.map(folderOf))])("%s", (folder) => {
		const allowed = [folder, ...ALLOWED_IMPORTS[folder]!];
		const found = imports.filter(
			({ file, target }) => folderOf(file) === folder && !allowed.includes(folderOf(target)),
		);
		expect(found.filter((one) => !importsLimits(one))).toEqual([]);
	});
});

describe("the diagram in docs/design/architecture.md", () => {
	const ruled = Object.keys(ALLOWED_IMPORTS);
	const drawn = ruled.filter((folder) => !folder.includes("/") && !["common", "platform"].includes(folder));
	const usedBy = (folder: string): string[] => {
		const allowed = ruled.filter((each) => topFolderOf(each) === folder).flatMap((each) => ALLOWED_IMPORTS[each]!);
		return drawn.filter((other) => other !== folder && allowed.map(topFolderOf).includes(other));
	};
	const below = (folder: string): string[] => usedBy(folder).flatMap((other) => [other, ...below(other)]);

	/** Leaves out the arrows that a longer path implies (transitive reduction). */
	function arrowsFrom(folder: string): string[] {
		const implied = usedBy(folder).flatMap(below);
		return usedBy(folder).filter((other) => !implied.includes(other));
	}

	it.each(drawn)("has no arrow from %s without an import", (folder) => {
		const used = imports.filter(({ file }) => topFolderOf(file) === folder).map(({ target }) => topFolderOf(target));
		expect(used).toEqual(expect.arrayContaining(arrowsFrom(folder)));
	});

	// After changing ALLOWED_IMPORTS, run `npx vitest run test/imports.test.ts --update`.
	it("is generated from the allowed imports", async () => {
		const page = join(src, "../docs/design/architecture.md");
		const importers = drawn.toReversed().filter((folder) => usedBy(folder).length > 0);
		const diagram = [
			"flowchart TD",
			'  subgraph part ["The peer"]\n    peer; protocol; net\n  end',
			...importers.map((folder) => `  ${folder} --> ${arrowsFrom(folder).join(" & ")}`),
			"  classDef pure fill:#dde,color:#000",
			`  class ${PURE.filter((folder) => drawn.includes(folder)).join()} pure`,
		].join("\n");
		const text = readFileSync(page, "utf8").replaceAll("\r\n", "\n");
		expect(text).toContain("flowchart TD");
		await expect(text.replace(/flowchart TD[^`]*/, `${diagram}\n`)).toMatchFileSnapshot(page);
	});
});

it("no files import each other in a circle, not even for types", () => {
	// Removes each file whose imports have all been removed. Circles remain, with the files that
	// import them.
	const remaining = new Map(files.map((file) => [file, importsOf(file).map(({ target }) => target)]));
	for (let size = -1; size !== remaining.size;) {
		size = remaining.size;
		for (const [file, targets] of remaining) {
			if (!targets.some((target) => remaining.has(target))) remaining.delete(file);
		}
	}
	expect([...remaining.keys()]).toEqual([]);
});

describe("the protocol and the search are pure", () => {
	it.each(
		files.filter(
			(file) => PURE.includes(folderOf(file)) || /^(peer\/(driver|write-queue)|daemon\/respond\/python)/.test(file),
		),
	)("%s has no clock, randomness, timer or process", (file) => {
		const code = read(file).replaceAll(/\/\*[\s\S]*?\*\/|\/\/.*$/gm, "");
		expect(code).not.toMatch(
			/\b(Date|Math\.random|performance|crypto|process|console|globalThis|fetch|queueMicrotask)\b/,
		);
		expect(code).not.toMatch(/\b(set|clear)(Timeout|Interval|Immediate)\b/);
	});
});

describe("the peer", () => {
	it("stands alone: not even a type or a limit comes from a folder that is built on it", () => {
		const reached = new Set(files.filter((file) => ["protocol", "net", "peer"].includes(folderOf(file))));
		for (const file of reached) for (const { target, isFile } of importsOf(file)) if (isFile) reached.add(target);
		expect([...new Set([...reached].map(folderOf))].toSorted()).toEqual([
			"common",
			"net",
			"peer",
			"platform",
			"protocol",
		]);
	});

	it("is what the daemon runs, and only simulations and browsers have another driver", () => {
		expect(files.filter((file) => /new Driver\(/.test(read(file))).toSorted()).toEqual([
			"peer/peer.ts",
			"search/core/create-driver.ts",
		]);
		expect(importsOf("daemon/create-node.ts").map(({ target }) => target)).toContain("peer/peer.ts");
	});

	it("lends pure folders only its driver", () => {
		const lent = imports.filter(({ file, target }) => PURE.includes(folderOf(file)) && folderOf(target) === "peer");
		expect([...new Set(lent.map(({ target }) => target))]).toEqual(["peer/driver.ts", "peer/write-queue.ts"]);
	});
});

describe("the base protocol", () => {
	const inside = files.filter((file) => file.startsWith("protocol/base/"));

	it("runs alone: it uses nothing outside its folder", () => {
		expect(inside).toContain("protocol/base/node.ts");
		expect(inside.flatMap(importsOf).filter(({ target }) => !target.startsWith("protocol/base/"))).toEqual([]);
	});

	it("is small enough to be read at once", () => {
		expect(inside.reduce((characters, file) => characters + read(file).length, 0)).toBeLessThanOrEqual(45_000);
	});
});

describe("the engine", () => {
	it("is used only through the files at its top", () => {
		const entered = imports.filter(
			({ file, target }) => !["engine", "kernels", "build"].includes(folderOf(file)) && folderOf(target) === "engine",
		);
		expect(entered.map(({ target }) => target)).toContain("engine/engine.ts");
		expect(entered.filter(({ target }) => dirname(target) !== "engine")).toEqual([]);
	});
});

describe("the build", () => {
	it("has a bundle for each file that is started or loaded by its URL", () => {
		const bundles = readFileSync(join(src, "build/bundle.js"), "utf8");
		const loaded = files.filter((file) => read(file).includes(": string = import.meta.url;"));
		const started = files.flatMap(startedBy);
		expect([...loaded, ...started]).toEqual(
			expect.arrayContaining(["engine/squaring/tune.ts", "engine/process/compute-main.ts"]),
		);
		expect([...loaded, ...started].filter((file) => !bundles.includes(`"${file}"`))).toEqual([]);
	});

	it("builds the page again when any file that it contains has changed", () => {
		const { inputs } = STEPS.find(({ id }) => id === "page")!;
		expect(
			reachedFrom("web/main.tsx").filter((file) => !inputs.some((input) => `src/${file}`.startsWith(input))),
		).toEqual([]);
	});
});

/** The files that are loaded with this one, or that it starts as threads and processes. */
function reachedFrom(start: string): string[] {
	const reached = new Set([start]);
	for (const file of reached) {
		const imported = importsOf(file).filter(({ target, isTypeOnly }) => !isTypeOnly && /\.tsx?$/.test(target));
		for (const next of [...imported.map(({ target }) => target), ...startedBy(file)]) reached.add(next);
	}
	return [...reached];
}

function startedBy(file: string): string[] {
	const addresses = read(file).matchAll(/new URL\(`(\.[^`$]+)\$\{extname/g);
	return [...addresses].map(([, path]) => join(dirname(file), `${path}.ts`).replaceAll("\\", "/"));
}
