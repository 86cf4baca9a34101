// Records how far the search for factors of 2^p - 1 has got, in a file such as M1000003-factoring.json. The file is one
// line of JSON that ends with a checksum. A file with a wrong checksum is rejected, because it could make the search
// skip candidates that were never tried.
import { hash } from "node:crypto";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { readIfPresent, writeAtomically } from "../../platform/atomic-file.ts";
import { explainIfRefused } from "../../platform/file-error.ts";
import { rm } from "../../platform/retrying-files.ts";
import { testsFolder } from "../saves/saves.ts";
import { isPlausibleNote } from "../saves/upgrade.ts";
import type { WorkContext } from "../sequence/sequence-run.ts";

interface FactoringProgress {
	/** Trial factoring has tried all candidates 2kp + 1 with k below this. */
	readonly tried: number;
	/** The bounds chosen for P-1 factoring. `b1Done` is true once P-1 has finished with these bounds. */
	readonly b1?: number;
	readonly b2?: number;
	readonly b1Done?: boolean;
}

interface ProgressFileOptions extends Pick<WorkContext, "dataDir" | "onWarning"> {
	readonly exponent: number;
	/**
	 * Set for a search that starts at this k although smaller candidates are untried. Such a search has its own progress
	 * file.
	 */
	readonly fromK: number | undefined;
}

export function progressFile({ dataDir, exponent, fromK, onWarning }: ProgressFileOptions) {
	const name = `M${exponent}-factoring${fromK === undefined ? "" : `-from-${fromK}`}.json`;
	const path = dataDir === null ? undefined : join(testsFolder(dataDir), name);
	return {
		async read(): Promise<FactoringProgress> {
			const bytes = path === undefined ? undefined : await readIfPresent(path).catch(() => undefined);
			if (bytes === undefined) return { tried: 1 };
			const progress = decode(bytes.toString(), exponent);
			if (progress === undefined) {
				onWarning(`${path} was modified and will be ignored; restarting the search for factors`);
			}
			return progress ?? { tried: 1 };
		},
		/**
		 * Stores the progress. File system errors, such as a full disk, only cause a warning. At worst, some work is
		 * repeated.
		 */
		async write(progress: FactoringProgress): Promise<void> {
			if (path === undefined) return;
			const refusal = await explainIfRefused(writeAtomically(path, [encode({ exponent, ...progress })]));
			if (refusal !== undefined) onWarning(`M${exponent}: cannot save: ${refusal}`, "save-failed");
		},
		async remove(): Promise<void> {
			if (path !== undefined) await explainIfRefused(rm(path, { force: true }));
		},
	};
}

type Content = FactoringProgress & { readonly exponent: number };

function encode(content: Content): string {
	// The checksum covers the JSON without its closing brace, and is appended as the last field.
	const body = JSON.stringify(content).slice(0, -1);
	return `${body},"sum":"${hash("sha256", body)}"}\n`;
}

/** Returns undefined if the text is damaged, or belongs to another exponent. */
function decode(text: string, exponent: number): FactoringProgress | undefined {
	const { sum, ...content }: Content & { readonly sum?: string } = Object(attempt(() => JSON.parse(text), undefined));
	const isIntact = sum === undefined ? isPlausibleNote(content) : encode(content) === text;
	return isIntact && content.exponent === exponent ? content : undefined;
}
