// The share of each function of a WebAssembly kernel in the time of a squaring, from V8's profiler.
import { Session } from "node:inspector/promises";

/** Profiles `work`, and returns the functions with their shares, the largest first. */
export async function sharesOfFunctions(work: () => void): Promise<[name: string, share: number][]> {
	const session = new Session();
	session.connect();
	await session.post("Profiler.enable");
	await session.post("Profiler.start");
	work();
	const { profile } = await session.post("Profiler.stop");
	session.disconnect();

	const names = new Map(profile.nodes.map(({ id, callFrame }) => [id, callFrame.functionName]));
	const samples = profile.samples ?? [];
	const shares = new Map<string, number>();
	for (const id of samples) {
		const name = names.get(id) ?? "";
		shares.set(name, (shares.get(name) ?? 0) + 1 / samples.length);
	}
	return [...shares].toSorted(([, a], [, b]) => b - a);
}
