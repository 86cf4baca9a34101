// npm run benchmark -- ledger: measures how long a daemon waits for its database at the start, and how
// much memory that takes.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { PACKED_NUMBERS } from "../../src/search/record.ts";
import { JournalMaker } from "../storage/journal-maker.ts";

const MIB = 1_048_576;
const SHAPES = [
	{ journals: 20, batches: 2_000, recordsEach: 500 },
	{ journals: 1_000, batches: 100_000, recordsEach: 10 },
];

const onReport = (line: string): void => console.log(line);

async function fill(folder: string, { journals, batches, recordsEach }: (typeof SHAPES)[number]): Promise<void> {
	const database = await openNodeDatabase({ folder, onReport });
	for (let made = 0; made < journals; made++) {
		await database.write({ batches: new JournalMaker().batches(batches / journals, recordsEach) }, { durable: false });
	}
	await database.close();
}

async function measure(folder: string): Promise<void> {
	const rssBefore = process.memoryUsage.rss();
	const start = performance.now();
	const database = await openNodeDatabase({ folder, onReport });
	const opened = performance.now();
	let [records, longest] = [0, 0];
	await database.records((chunk) => {
		const before = performance.now();
		for (let at = 1; at < chunk.rows.length; at += PACKED_NUMBERS) {
			if (chunk.rows[at]! > 0) records++;
		}
		longest = Math.max(longest, performance.now() - before);
	});

	const end = performance.now();
	await database.close();

	const peak = process.resourceUsage().maxRSS / 1_024;
	const ms = (from: number, to: number): string => `${Math.round(to - from)} ms`;
	console.log(
		`  open ${ms(start, opened)}, records ${ms(opened, end)}, in all ${ms(start, end)} for ${records} records; ` +
			`memory of the process ${Math.round(peak)} MiB at most, ${Math.round(rssBefore / MIB)} MiB before`,
	);
}

const [, self = "", folderToMeasure] = process.argv;
if (folderToMeasure !== undefined) {
	await measure(folderToMeasure);
} else {
	for (const shape of SHAPES) {
		const folder = mkdtempSync(join(tmpdir(), "database-"));
		await fill(folder, shape);

		const { size } = statSync(join(folder, "ledger.sqlite"));
		console.log(
			`${shape.batches} batches of ${shape.recordsEach} in ${shape.journals} journals, ${Math.round(size / MIB)} MiB`,
		);
		for (let run = 0; run < 3; run++) spawnSync(process.execPath, [self, folder], { stdio: "inherit" });
		rmSync(folder, { recursive: true });
	}
}
