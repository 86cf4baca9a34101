// Says what a file in `tests/` or `proofs/` is. This is the only parser of their names:
//
//   tests/M86243-prp.save, M86243-prp.previous.save   the last two saves of a run
//   tests/M86243-prp-residues/21561.residue           a value from which the test's proof is built
//   tests/M86243-program/                             the files of an external program
//   tests/verify-...                                  the progress of a proof's verification
//   proofs/M86243-8.new                               a test's proof of power 8, until its result is stored
//   proofs/<hash>.proof                               a stored proof, named after its SHA-256; not necessarily verified
//   proofs/<hash>.part                                a proof that is being downloaded, or has no room
//   proofs/<hash>.<marker>                            a fact about a stored proof
//   proofs/primes/M86243.proof                        a copy of a prime's proof, which is never deleted

/** The file name prefix of the saves of proof verifications. */
export const VERIFICATION_PREFIX = "verify-";

export const MARKERS = [
	"own", // The proof is this node's. The file says whether another program made it.
	"verified", // Has the residue that the proof was found to prove.
	"sent", // Lists the peers that have acknowledged the proof.
	"waiting", // The proof is stored for a later verification. The file says "member" or "stranger".
	"checking", // Its verification has begun, and continues after a restart.
	"borrowed", // It had no room, and stays only until an export has copied it.
	"exported", // Written by 1.12.0. It releases nothing, and is only removed with its proof.
] as const;
export type Marker = (typeof MARKERS)[number];

type Kind =
	/** `run` is "prp", "ll", "p-1-5000", "prp-confirm1" and so on. */
	| { readonly kind: "save"; readonly run: string; readonly isPrevious: boolean }
	| { readonly kind: "residue"; readonly iteration: number }
	| { readonly kind: "proof" | "download"; readonly hash: string }
	| { readonly kind: "marker"; readonly hash: string; readonly marker: Marker }
	/** "residues" is their folder, with the proof that is being built in it. "program" is a folder and all its files. */
	| { readonly kind: "residues" | "program" | "verification" | "new-proof" | "prime-proof" | "other" };

/** `exponent` is 0 if the path does not name one. */
export type WorkFile = Kind & { readonly exponent: number };

/** The path must be relative: to the data folder, or to any folder on the way from there to the file. */
export function workFileAt(path: string): WorkFile {
	const parts = path.split(/[\\/]/);
	const [, exponent = 0, rest = ""] = parts.map((part) => /^M(\d+)([-.].*)$/.exec(part)).find(Boolean) ?? [];
	const kind = kindOf(parts.at(-1) ?? "", rest, parts.at(-2));

	// A hash can begin like the name of a Mersenne number.
	return { ...kind, exponent: "hash" in kind ? 0 : Number(exponent) };
}

/** The hashes of the files of this kind among the names in a folder of proofs. */
export function hashesAmong(names: readonly string[], kind: "proof" | "download" | Marker): string[] {
	const isWanted = (file: WorkFile): boolean => kind === (file.kind === "marker" ? file.marker : file.kind);
	return names.map(workFileAt).flatMap((file) => ("hash" in file && isWanted(file) ? file.hash : []));
}

/** The exponents of the files of this kind, or of any kind, among the names in a folder. */
export function exponentsAmong(names: readonly string[], kind?: WorkFile["kind"]): number[] {
	const files = names.map(workFileAt).filter((file) => file.exponent > 0 && file.kind === (kind ?? file.kind));
	return [...new Set(files.map(({ exponent }) => exponent))];
}

/** `rest` is what follows the exponent, in the file's name or in its folder's. */
function kindOf(name: string, rest: string, parent: string | undefined): Kind {
	if (rest === "-program") return { kind: "program" };
	if (name.endsWith(".residue")) return { kind: "residue", iteration: Number.parseInt(name, 10) || 0 };
	if (rest === "-prp-residues") return { kind: "residues" };
	if (name.startsWith(VERIFICATION_PREFIX)) return { kind: "verification" };
	if (/^-\d+\.new$/.test(rest)) return { kind: "new-proof" };
	if (rest === ".proof" && parent === "primes") return { kind: "prime-proof" };

	const [, run, previous] = /^-([^.]+)(\.previous)?\.save$/.exec(rest) ?? [];
	if (run !== undefined) return { kind: "save", run, isPrevious: previous !== undefined };

	const [, hash = "", extension] = /^(.+)\.(\w+)$/.exec(name) ?? [];
	if (extension === "proof" || extension === "part") return { kind: extension === "part" ? "download" : "proof", hash };

	const marker = MARKERS.find((each) => each === extension);
	return marker === undefined ? { kind: "other" } : { kind: "marker", hash, marker };
}
