// The command results: prints the results in a node's database as GIMPS JSON lines. It can be used while the node is running.
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { checkRange, NODE_OPTIONS, SHARED_OPTIONS } from "../config/options.ts";
import { type Config, flagOption, optionGroup } from "../config/reading.ts";
import { shortKey } from "../daemon/reports/log-lines.ts";
import { gimpsRecordResult } from "../gimps/result.ts";
import { MIN_SHARED_EXPONENT } from "../search/limits.ts";
import { type Batch, recordsOf } from "../search/batch.ts";
import type { ResultRecord } from "../search/record.ts";
import { databasePath } from "../storage/database.ts";
import { readPublicKey } from "../storage/identity.ts";
import { LedgerReader, type BatchRange } from "../storage/reader.ts";
import { defineCommand } from "./command.ts";
import { CommandError } from "./endings.ts";

const RESULTS_OPTIONS = optionGroup("Results:", {
	"data-dir": { ...SHARED_OPTIONS["data-dir"], help: "the node's data folder, or the folder in it that contains ledger.sqlite" },
	port: { ...NODE_OPTIONS.port, help: "port of the node; needed only if several nodes use the data folder" },
	id: { ...NODE_OPTIONS.id, help: "id of the node, if it was started with --id" },
	from: { ...SHARED_OPTIONS.from, help: "lowest exponent to print" },
	to: { ...SHARED_OPTIONS.to, help: "highest exponent to print" },
	all: flagOption("print the results of untrusted keys as well"),
	mine: flagOption("print only the results of this node"),
});

/** Printed if there are no results, since these exponents are never in the database. */
const NOT_STORED = `exponents below ${MIN_SHARED_EXPONENT}, and those with a very small factor, are not stored`;

export const resultsCommand = defineCommand(RESULTS_OPTIONS, {
	command: "results",
	describe: "Print the results that a node has stored, as GIMPS JSON lines",
	builder: (yargs) =>
		yargs
			.example("$0 results --port 5001", "print all results of the network that this node has, also while it is running")
			.example("$0 results --mine --from 20000 --to 40000", "print its own results in a range"),
	handler: async (config, argv) => {
		checkRange(config);
		// The port has a default, so only the command line shows whether the user gave one.
		const isNamed = "port" in argv || config.id !== null;
		await print(config, folderOf(config, isNamed));
	},
});

async function print(config: Config<typeof RESULTS_OPTIONS>, folder: string): Promise<void> {
	const { from, to } = config;
	const range = { from, ...(to === null ? {} : { to }), ...(config.mine ? { key: readPublicKey(folder) } : {}) };
	const reader = new LedgerReader(folder);
	try {
		const whyLeftOut = config.all || config.mine ? () => null : untrustedReasons(reader, folder);
		const { batches, doubleChecked, leftOut } = overview(reader, range, whyLeftOut);
		const reasons = [...leftOut].map(([reason, { records, keys }]) => `${records} of ${reason} keys (${keys.size})`);
		if (reasons.length > 0) process.stderr.write(`results left out: ${reasons.join(", ")}; use --all to print them as well\n`);
		let printed = 0;
		// A batch is a signed batch of results. Batches that were added after overview() are not printed.
		for (const batch of reader.batches(range).take(batches)) {
			if (whyLeftOut(batch.key) !== null) continue;
			for (const record of recordsIn(batch, range)) {
				const result = gimpsRecordResult(record, { time: new Date(batch.time * 1_000) });
				const line = doubleChecked.has(record.exponent) ? { ...result, key: shortKey(batch.key) } : result;
				printed++;
				if (!process.stdout.write(`${JSON.stringify(line)}\n`)) await once(process.stdout, "drain");
			}
		}
		if (printed === 0 && reasons.length === 0) process.stderr.write(`no results in ${folder}: ${NOT_STORED}\n`);
	} finally {
		reader.close();
	}
}

/** Returns why the results of a key are left out, or null if they are printed. */
type WhyLeftOut = (key: string) => string | null;

/** Leaves out the results of all keys that the node does not trust. */
function untrustedReasons(reader: LedgerReader, folder: string): WhyLeftOut {
	const { standing, forks } = reader.values();
	const trusted = new Set(standing.known).add(readPublicKey(folder));
	const rejected = new Set(standing.wrong);
	const forked = new Set(forks.map(({ key }) => key));
	return (key) => {
		if (forked.has(key)) return "forked";
		if (rejected.has(key)) return "rejected";
		return trusted.has(key) ? null : "untrusted";
	};
}

/** Returns the folder of the node's database. isNamed: whether the user gave a port or an id; otherwise the only node in the data folder is used. */
function folderOf({ "data-dir": dataDir, port, id }: Config<typeof RESULTS_OPTIONS>, isNamed: boolean): string {
	if (existsSync(databasePath(dataDir))) return dataDir;
	const folder = join(dataDir, `node-${id ?? port}`);
	if (existsSync(databasePath(folder))) return folder;
	const names = attempt(() => readdirSync(dataDir), []).filter((name) => name.startsWith("node-"));
	const [only, ...more] = names.map((name) => join(dataDir, name)).filter((one) => existsSync(databasePath(one)));
	if (!isNamed && only !== undefined && more.length === 0) return only;
	throw new CommandError(`there is no database in ${folder}: give the data folder with --data-dir, and the node with --port or --id`);
}

/** Returns the number of batches, the exponents for which several results are printed, and the numbers of results that are left out, by reason. */
function overview(reader: LedgerReader, range: BatchRange, whyLeftOut: WhyLeftOut) {
	const seen = new Set<number>();
	const doubleChecked = new Set<number>();
	const leftOut = new Map<string, { records: number; readonly keys: Set<string> }>();
	let batches = 0;
	for (const batch of reader.batches(range)) {
		batches++;
		const records = recordsIn(batch, range);
		const reason = whyLeftOut(batch.key);
		if (reason === null) {
			for (const { exponent } of records) (seen.has(exponent) ? doubleChecked : seen).add(exponent);
		} else if (records.length > 0) {
			const each = leftOut.get(reason) ?? { records: 0, keys: new Set() };
			leftOut.set(reason, { records: each.records + records.length, keys: each.keys.add(batch.key) });
		}
	}
	return { batches, doubleChecked, leftOut };
}

/** Returns the results in a batch that belong to the range. For --mine, those that others computed are left out: imported factors and checked proofs. */
function recordsIn(batch: Batch, { from = 0, to = Number.MAX_SAFE_INTEGER, key }: BatchRange) {
	const isByOthers = (record: ResultRecord): boolean => (record.kind === "factor" ? record.isListed : record.isByProof) === true;
	return recordsOf(batch).filter(
		(record) => record.exponent >= from && record.exponent <= to && (key === undefined || !isByOthers(record)),
	);
}
