// The seed of all tests with random inputs. It is fixed, so that a test does not fail by chance.
// GIMPS_SEED=17 draws other inputs.
export const SEED = Number(process.env["GIMPS_SEED"] ?? 1);
