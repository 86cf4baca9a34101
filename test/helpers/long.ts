// How thorough this run is. `npm test` is quick, the gate is long, and a release runs the full sweeps.
import { TestRunner } from "vitest";

/** Whether the long tests run. A file whose quick tests then do more rounds has the module tag `rounds`. */
export const isLong = TestRunner.matchesTags(["long"]);

/** Whether random sweeps run in full, rather than as a sample. This applies to quick tests, too. */
export const isFullSweep = process.env["GIMPS_FULL_SWEEPS"] === "1";
