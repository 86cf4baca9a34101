// Whether long tests run, which find errors only rarely. They are part of `npm run test:long`, but
// not of `npm test`. A file that runs more rounds then has the module tag `rounds`.
import { TestRunner } from "vitest";

export const isLong = TestRunner.matchesTags(["long"]);
