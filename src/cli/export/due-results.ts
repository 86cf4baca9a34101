// Decides which results an export has to report, and puts them into its folder. Each run starts from all selected
// results, and leaves out only those that the record of the server's answers has (gimps/reported.ts).
import { existsSync } from "node:fs";
import { join } from "node:path";
import { plural } from "../../common/plural.ts";
import { sanitize } from "../../common/printable-name.ts";
import { DATA_DIR } from "../../control/work-files.ts";
import type { ExportFolder } from "../../gimps/export-folder.ts";
import { MIN_USEFUL_EXPONENT } from "../../gimps/primenet-rules.ts";
import { isRefused, REPORTED_FILE } from "../../gimps/reported.ts";
import { exponentOf, identityOfRecord } from "../../gimps/result-identity.ts";
import { uploadState } from "../../gimps/upload-state.ts";
import { report as log } from "../../platform/messages.ts";
import { claimsPrime } from "../../search/record.ts";
import type { Credit } from "../work/credit.ts";
import { type HuntResults, readHuntResults } from "./hunt-results.ts";
import { computerOf, MembersExport } from "./members-export.ts";
import type { NodeFolders } from "./own-folders.ts";
import { isHere, ProofSource } from "./proof-source.ts";
import type { RecordKeeper } from "./record-keeper.ts";
import type { Selection, StoredResult } from "./stored-results.ts";
import { describe, describeParcels, parcelsOf } from "./upload.ts";

export interface DueConfig extends Selection {
	readonly primenet: boolean;
	readonly "without-proofs": boolean;
	/** The options that the user has set. */
	readonly given: ReadonlySet<string>;
}

export interface Run {
	readonly target: ExportFolder;
	readonly keeper: RecordKeeper;
	readonly credit: Credit;
	readonly config: DueConfig;
	readonly signal: AbortSignal;
}

/** The identities of the results that an export has to report. */
export interface DueResults {
	/** Those that are in the folder, with any proof that they need. */
	readonly ready: readonly string[];
	/** Those that wait for a missing proof. */
	readonly heldBack: readonly string[];
}

export function lowestToUpload({ from, given }: DueConfig): number {
	return given.has("from") ? Math.min(from, MIN_USEFUL_EXPONENT) : MIN_USEFUL_EXPONENT;
}

/** Adds the nodes' results that GIMPS lacks to the folder. */
export async function exportFrom(nodeFolders: NodeFolders, run: Run): Promise<DueResults> {
	const { target, keeper, config } = run;
	const stored = await resultsToExport(nodeFolders, config);
	const selected = identitiesOf([...stored.own, ...stored.others]);
	adoptOldAnswers(run);
	const foreign = config.primenet ? await findForeign(nodeFolders, selected, run) : [];
	await reviewFolder([...selected, ...foreign], run);

	const due = new Set(dueOf([...stored.own, ...stored.others], run));
	const own = stored.own.filter((result) => due.has(result));
	const others = stored.others.filter((result) => due.has(result));
	await addResults({ ...stored, own, others }, run);

	log(`added ${describe(target.added.results.length, target.added.proofs)} to ${target.path}`);
	if (config.all) {
		logMembers(target.added.results);
	} else if (stored.own.length === 0) {
		log("only this node's own results are exported; pass --all to include other members' results");
	}

	const standingOf = ({ record }: StoredResult) => keeper.reported.of(identityOfRecord(record));
	const isMissing = (result: StoredResult): boolean =>
		target.lacks(result) && !(target.has(result.record) && standingOf(result).hasProof);
	// Another member's test is owed once the server expects its proof.
	const owed = [...own, ...others.filter((each) => standingOf(each).namesProof)];
	return sortOut(
		[...identitiesOf([...own, ...others].filter(({ record }) => target.has(record))), ...foreign],
		identitiesOf(owed.filter((each) => isMissing(each) && each.details?.programLine !== "")),
		run,
	);
}

/** The results of a folder that was exported on another computer, if this one has no node. */
export async function findInFolder(run: Run): Promise<DueResults> {
	const { target, config } = run;
	const identities = target.identities().filter((each) => isInRange(each, config));
	logWayBack(target);

	adoptOldAnswers(run);
	await reviewFolder(identities, run);
	return sortOut(identities, [], run);
}

/** The unsent results in the folder that no node here has, because they were exported on another computer. */
async function findForeign(nodeFolders: NodeFolders, selected: readonly string[], run: Run): Promise<string[]> {
	const { target, keeper, config } = run;
	// `work` sends the other lines of its folder itself.
	if (existsSync(join(target.path, "worktodo.txt"))) return [];

	const unselected = [...new Set(target.identities()).difference(new Set(selected))];
	const unsent = parcelsOf(unselected, target, keeper.reported);
	if (unsent.length === 0) return [];

	const { own, others } = await readHuntResults(nodeFolders, { ...config, all: true });
	const known = new Set(identitiesOf([...own, ...others]));
	const isForeign = (identity: string): boolean => isInRange(identity, config) && !known.has(identity);
	const left = unsent.filter(({ identity }) => !isForeign(identity));
	if (left.length > 0) {
		log(`leaving ${describeParcels(left)} in ${target.path}: --all, --from and --to choose what is sent`);
	}

	if (left.length < unsent.length) logWayBack(target);
	return unsent.map(({ identity }) => identity).filter(isForeign);
}

function logWayBack({ path }: ExportFolder): void {
	log(`${path} has results of another computer: afterwards, copy ${REPORTED_FILE} back there, and export again`);
}

function isInRange(identity: string, { from, to }: Selection): boolean {
	const exponent = exponentOf(identity);
	return exponent >= from && exponent <= (to ?? exponent);
}

function identitiesOf(results: readonly StoredResult[]): string[] {
	return [...new Set(results.map(({ record }) => identityOfRecord(record)))];
}

async function resultsToExport(nodeFolders: NodeFolders, config: DueConfig): Promise<HuntResults> {
	const stored = await readHuntResults(nodeFolders, config);
	for (const [folder, { message }] of stored.unreadable) {
		log(`skipped the folder ${folder}: ${message}`);
		process.exitCode = 1;
	}

	const lowest = config.primenet ? lowestToUpload(config) : 0;
	const isWanted = ({ record }: StoredResult): boolean => record.exponent >= lowest;
	const unwanted = [...stored.own, ...stored.others].filter((result) => !isWanted(result));
	if (unwanted.length > 0) {
		const count = plural(unwanted.length, "result");
		log(`skipped ${count} for exponents below ${lowest}, which GIMPS settled long ago; --from includes them`);
	}

	return { ...stored, own: stored.own.filter(isWanted), others: stored.others.filter(isWanted) };
}

/** 2.0.0 ran AutoPrimeNet in the folder itself. Its lists are believed only where no proof depends on them. */
function adoptOldAnswers({ target, keeper }: Run): void {
	const { results, unsent, rejected } = uploadState(target.path);
	const accepted = new Set(results).difference(new Set([...unsent, ...rejected.keys()]));
	for (const identity of target.identities()) {
		const needsProof = target.namesProof(identity) || target.proofOf(identity) !== undefined;
		if (!needsProof && accepted.has(target.lineOf(identity)!)) keeper.add(identity, "accepted");
	}
}

/** Brings what earlier exports have written about these results up to date. */
async function reviewFolder(identities: readonly string[], { target, keeper }: Run): Promise<void> {
	await target.correctUser(identities.filter((each) => !keeper.reported.of(each).isAccepted));
	await target.removeDamagedProofs(identities);
}

/** The results that the server lacks, or whose proofs it lacks. */
function dueOf(results: readonly StoredResult[], { target, keeper }: Run): StoredResult[] {
	const isOpen = ({ record, proof }: StoredResult): boolean => {
		const standing = keeper.reported.of(identityOfRecord(record));
		if (!standing.isAccepted) return true;
		if (proof === undefined || standing.hasProof) return false;
		// The accepted line of a prime may be that of a member who has only confirmed it.
		return ((standing.namesProof || claimsPrime(record)) && !isRefused(standing)) || isHere(proof);
	};
	// Another member's word, or that of 2.0.0, only excuses a proof that is gone. About any other, the server is asked.
	const isExcused = (result: StoredResult): boolean =>
		result.uploadedBy !== undefined && result.proof !== undefined && !isHere(result.proof) && target.lacks(result);

	const { due = [], excused = [] } = Object.groupBy(results.filter(isOpen), (each) =>
		isExcused(each) ? "excused" : "due",
	);
	for (const [member, tests] of Map.groupBy(excused, ({ uploadedBy }) => uploadedBy)) {
		log(sanitize(`skipped ${plural(tests.length, "test")} that ${member} has already uploaded`));
	}
	return due;
}

async function addResults(stored: HuntResults, { target: folder, credit, config, signal }: Run): Promise<void> {
	const { nodeFolder, proved } = stored;
	const own = stored.own.map((result) =>
		config.all ? { ...result, fields: { computer: credit.computer ?? computerOf(result.member) } } : result,
	);

	const proofs = new ProofSource({ nodeFolder, dataDir: join(folder.path, DATA_DIR), proved, signal });
	const withoutProofs = config["without-proofs"];
	const members = new MembersExport({ ...stored, own }, { folder, credit, proofs, withoutProofs, log });
	await members.run().finally(() => proofs.close());
	members.report();
}

function logMembers(added: readonly { readonly member: string }[]): void {
	for (const [member, results] of Map.groupBy(added, (result) => result.member)) {
		log(sanitize(`  ${plural(results.length, "result")} of ${member}`));
	}
}

/**
 * Holds back the results whose proofs are `missing`, and those whose lines name a proof that nobody has. After a
 * refusal, a missing proof means that the user has given the result up.
 */
function sortOut(inFolder: readonly string[], missing: readonly string[], { target, keeper, config }: Run): DueResults {
	const lacksProof = (identity: string): boolean =>
		target.namesProof(identity) && target.proofOf(identity) === undefined && !keeper.reported.of(identity).hasProof;
	const incomplete = new Set(config["without-proofs"] ? [] : [...missing, ...inFolder.filter(lacksProof)]);

	return {
		ready: inFolder.filter((each) => !incomplete.has(each)),
		heldBack: [...incomplete].filter((each) => !isRefused(keeper.reported.of(each))),
	};
}
