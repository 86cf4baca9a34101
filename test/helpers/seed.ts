// The seed of all randomness in tests. It is fixed, so that a test does not fail by chance, and
// GIMPS_SEED=17 selects another. setup/runner.ts also derives Math.random() from it for each test.
export const SEED = Number(process.env["GIMPS_SEED"] ?? 1);
if (!Number.isInteger(SEED)) throw new Error("GIMPS_SEED must be a whole number, such as 17");

/** Repeatable noise, for tests whose outcome may depend on the bytes. */
export function seededBytes(length: number): Buffer {
	return Buffer.from(new Uint8Array(length).map(() => 256 * Math.random()));
}
