// Writing lines to a disk that is full for a while.
import { closeSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { lineWriter } from "../../src/platform/line-file.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { diskSkipReason, SmallDisk } from "../helpers/small-disk.ts";

test("lines that do not fit are dropped and counted, no line is written in part, and the program continues", async ({
	skip,
}) => {
	const obstacle = diskSkipReason();
	if (obstacle !== undefined) return skip(obstacle);

	const folder = temporaryFolder();
	mkdirSync(join(folder, "disk"));

	const disk = await SmallDisk.open(join(folder, "disk"), 64);
	const path = `/proc/${disk.program[2]}/root${disk.folder}/log`;
	const file = openSync(path, "a");
	let lost = 0;
	const write = lineWriter(file, { onLost: () => lost++, onRecovered: (count) => write(`${count} lost\n`) });
	write("first\n");
	disk.fill();

	// Some lines still fit into the last disk block of the file.
	for (let i = 0; i < 100; i++) write(`${"x".repeat(99)}\n`);
	const before = lost;
	disk.empty();
	write("last\n");
	const written = readFileSync(path, "utf8").split("\n");

	closeSync(file);
	await disk.close();
	expect(before).toBeGreaterThan(50);
	expect(lost).toBe(before);
	expect(written[0]).toBe("first");
	expect(written.slice(-3)).toEqual(["last", `${before} lost`, ""]);
	expect(written.filter((line) => line === "x".repeat(99))).toHaveLength(100 - before);
});
