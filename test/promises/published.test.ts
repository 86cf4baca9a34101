// The files that users copy or load, the npm scripts and the package's entry points keep their names.
// published.json lists those of all releases, and only grows.
import { existsSync, globSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { parse } from "yaml";
import manifest from "../../package.json" with { type: "json" };
import published from "./published.json" with { type: "json" };

const root = fileURLToPath(new URL("../../", import.meta.url));

it("every published file exists", () => {
	expect(published.files.filter((file) => !existsSync(root + file))).toEqual([]);
});

it("every file that the manual offers is on the list", () => {
	const offered = globSync("docs/**/*.*", { cwd: root }).filter((file) => !/\.(md|png|pyc)$/.test(file));
	expect(published.files).toEqual(expect.arrayContaining(offered.map((file) => file.replaceAll("\\", "/"))));
});

it.each(["scripts", "exports", "bin"] as const)(
	"package.json has all published %s, and new ones are on the list",
	(field) => {
		expect(Object.keys(manifest[field]).toSorted()).toEqual(published[field]);
	},
);

it("each script runs files that exist", () => {
	const named = Object.values(manifest.scripts).flatMap((line) => line.match(/\b(src|test|bin)\/\S+\.\w+/g) ?? []);
	expect(named.filter((file) => !existsSync(root + file))).toEqual([]);
});

it("the package contains what it did, for the same versions of Node", () => {
	expect(manifest.files).toEqual(expect.arrayContaining(published.packed));
	expect(manifest.engines).toEqual(published.engines);
});

it("docker-compose.yml keeps the names of its services and volumes", () => {
	const { services, volumes } = parse(readFileSync(`${root}docker-compose.yml`, "utf8"));
	expect(Object.keys(services)).toEqual(expect.arrayContaining(published.compose.services));
	expect(Object.keys(volumes)).toEqual(expect.arrayContaining(published.compose.volumes));
});
