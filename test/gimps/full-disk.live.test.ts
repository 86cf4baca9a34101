// Results are neither lost nor written twice if the disk is full.
import { spawn } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { diskSkipReason, SmallDisk } from "../helpers/small-disk.ts";
import { until } from "../helpers/until.ts";

const RECORDER = fileURLToPath(new URL("full-disk-recorder.ts", import.meta.url));

const obstacle = diskSkipReason();

it("a result is written into reserved space, or as soon as there is space again", async ({ skip }) => {
	skip(obstacle !== undefined, obstacle);
	const folder = temporaryFolder();
	const disk = await SmallDisk.open(folder, 300);
	const [nsenter, ...args] = disk.program;
	const script = `cd ${folder} && mkdir gimps-data && printf 'Test=61\\nTest=89\\nTest=107\\n' > worktodo.txt && exec "$@"`;
	const child = spawn(nsenter, [...args, "sh", "-ec", script, "sh", process.execPath, RECORDER, folder], {
		stdio: ["pipe", "pipe", "inherit"],
	});

	let output = "";
	child.stdout.setEncoding("utf8").on("data", (text: string) => (output += text));

	try {
		await until("the recorder is ready", () => output.includes("ready"));
		disk.fill();
		child.stdin.write("\n");
		await until("the first result is recorded", () => output.includes("M61 recorded"));
		expect(output).not.toContain("waits");

		disk.fill();
		child.stdin.write("\n");
		await until("the second result waits", () => output.includes("M89 waits"));
		expect(output).not.toContain("M89 recorded");

		disk.empty();
		child.stdin.write("\n");
		await until("all results are recorded", () => output.includes("M107 recorded"));
		child.stdin.end();

		const copy = join(temporaryFolder(), "copy");
		disk.copyTo(copy);
		expect(await readFile(join(copy, "results.json.txt"), "utf8")).toBe(
			'{"exponent":61}\n{"exponent":89}\n{"exponent":107}\n',
		);
		expect(await readFile(join(copy, "worktodo.txt"), "utf8")).toBe("");
	} finally {
		child.kill();
		await disk.close();
	}
});
