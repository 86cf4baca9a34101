// Gives each machine with a shared home folder its own known.sqlite, because SQLite's write-ahead log does not work
// across hosts. A machine with a host folder (control/host-folder.ts) keeps its lists there, and adds those of
// gimps-data to them from a copy of the files, without ever opening that database.
import { copyFileSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../common/attempt.ts";
import { type DataDirChoice, findHostFolder, sharedFolderOf } from "./host-folder.ts";
import { atExit } from "../platform/at-exit.ts";
import { isMissingFile } from "../platform/file-error.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { isBusy, lacksLocks, openSqlite } from "../storage/sqlite.ts";
import { KnownStore } from "../gimps/known/known-store.ts";
import type { Fact } from "../gimps/known/list-parser.ts";

const DATABASE_FILES = ["known.sqlite", "known.sqlite-wal"];
/** In a host folder: the sizes and times that the shared DATABASE_FILES had when they were last copied. */
const STAMP_FILE = "known.sqlite.copied";
/** In a host folder: an empty database, which the process that is copying the lists keeps locked. */
const LOCK_FILE = "known.sqlite.lock";
const EXPONENTS_PER_STEP = 5_000;
/**
 * The nodes of a cluster start together, so one may have to wait for the copy that another is making. A million
 * exponents take about 8 s, and GIMPS has 50 million.
 */
const MAX_TRIES = 1_800;
const RETRY_MS = 1_000;

/** The folder with the lists that this machine's nodes and commands use. */
export function listsFolder(choice: DataDirChoice): string {
	return findHostFolder(choice) ?? choice["data-dir"];
}

/** Adds the lists in gimps-data to those in this machine's host folder, if any. Reports a failure with its remedy. */
export async function copySharedLists(
	choice: DataDirChoice,
	onFailure: (line: string) => void,
	signal?: AbortSignal,
): Promise<void> {
	const [shared, own] = [sharedFolderOf(choice), findHostFolder(choice)];
	if (shared === undefined || own === undefined || !KnownStore.existsIn(shared)) return;

	for (let tries = 1; ; tries++) {
		try {
			return await copyLists(shared, own);
		} catch (error) {
			if (!isBusy(error) || tries === MAX_TRIES || lacksLocks(own)) {
				const remedy = "to use them, run gimps-node known with the same files on this machine";
				return onFailure(`cannot copy the lists from ${shared} to ${own} (${(error as Error).message}): ${remedy}`);
			}
		}
		await sleep(RETRY_MS);
		signal?.throwIfAborted();
	}
}

async function copyLists(shared: string, own: string): Promise<void> {
	const stamp = stampOf(shared);
	if (KnownStore.existsIn(own) && attempt(() => readTextSync(join(own, STAMP_FILE)), "") === stamp) return;

	using lock = openSqlite(join(own, LOCK_FILE));
	lock.exec("PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE");

	using cleanup = new DisposableStack();
	const temporary = mkdtempSync(join(own, "known-copy-"));
	const remove = (): void => attempt(() => rmSync(temporary, { recursive: true, force: true }), undefined);
	cleanup.defer(atExit(remove));
	cleanup.defer(remove);

	for (const file of DATABASE_FILES) {
		attempt(() => copyFileSync(join(shared, file), join(temporary, file)), undefined, isMissingFile);
	}

	if (stampOf(shared) !== stamp) throw new Error("another machine is changing them");
	const source = cleanup.adopt(new KnownStore(temporary), (store) => store.close());
	const target = cleanup.adopt(await KnownStore.open(own), (store) => store.close());

	// The files also change when a node notes what it has published, which is no reason to import them again.
	const latest = source.imports().at(-1);
	if (latest !== undefined) {
		const name = `import ${source.latestImport} of the shared lists`;
		const isNew = !target.imports().some((each) => each.name === name && each.time === latest.time);
		if (isNew) await target.add(name, latest.time, factsIn(source));
	}
	writeFileSync(join(own, STAMP_FILE), stamp);
}

function stampOf(folder: string): string {
	const stats = DATABASE_FILES.map((file) => statSync(join(folder, file), { throwIfNoEntry: false }));
	// An empty log comes and goes whenever a process opens the database.
	return JSON.stringify(stats.flatMap((stat) => (stat?.size ? [stat.size, stat.mtimeMs] : [])));
}

async function* factsIn(store: KnownStore): AsyncGenerator<Fact> {
	for (let from = 0; ; await nextTurn()) {
		const facts = store.facts(from, Number.MAX_SAFE_INTEGER, EXPONENTS_PER_STEP);
		const last = facts.at(-1);
		if (last === undefined) return;
		yield* facts;
		from = last.exponent + 1;
	}
}
