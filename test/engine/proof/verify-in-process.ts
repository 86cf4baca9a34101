// Checks a proof file in the test's own process.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { verifyProof } from "../../../src/engine/proof/verify-proof.ts";
import type { ProofVerdict } from "../../../src/engine/engine.ts";
import { PlanFile } from "../../../src/engine/squaring/plan.ts";
import { TrustedKernels } from "../../../src/engine/squaring/trusted-kernels.ts";
import { SquarerSource } from "../../../src/engine/squaring/squarer-source.ts";

export const squarers = new SquarerSource({
	threads: 1,
	kernels: new TrustedKernels(["wasm-fma-128", "wasm-128"]),
	plans: new PlanFile({ dataDir: null }),
});

export function verifyFile(path: string, signal = new AbortController().signal): Promise<ProofVerdict> {
	return verifyProof(path, { signal, squarers, onProgress: () => {}, onSquarings: () => {}, onWarning: () => {} });
}

export async function verifyBytes(folder: string, content: Uint8Array | string): Promise<ProofVerdict> {
	const path = join(folder, "some.proof");
	await writeFile(path, content);
	return verifyFile(path);
}
