import { expect, it } from "vitest";
import { MPRIME, PRMERS, PRPLL } from "../../../../src/daemon/compute/cards/kinds.ts";

const PREFIX = "20270105 09:15:02 136279841";

it.each([
	[`${PREFIX}      2040000 0123456789abcdef  912.4`, PRPLL, "2040000"],
	[`${PREFIX} OK 102040000 0123456789012345  912.4 ETA 08:40; Z=30`, PRPLL, "102040000"],
	[`${PREFIX} OK   2040000 on-load: blockSize 1000, 0123456789abcdef`, PRPLL, "2040000"],
	[`${PREFIX} EE   2040000 0123456789abcdef  912.4 ETA 08:40; Z=30`, PRPLL, undefined],
	[`${PREFIX} proof verification OK    160000 / 266172 0123456789abcdef  912.4 ETA 00:02`, PRPLL, undefined],
	[`${PREFIX} FFT: 256K 51:256:2:256:101 (3.28 bpw)`, PRPLL, undefined],
	["Progress: 1.50% | Exp: 136279841 | Iter: 2040000 | Elapsed: 1700.00s | IPS: 1200.00", PRMERS, "2040000"],
	["[Worker Jan 5 09:15] Iteration: 2040000 / 136279841 [1.49%].", MPRIME, "2040000"],
])("reads the progress in %s", (line, { progress }, iteration) => {
	expect(progress.exec(line)?.[1]).toBe(iteration);
});
