// The OpenCL drivers of the tests: PoCL, which runs the kernels on the processor, and a stub in front of it.
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { ROOT } from "../../helpers/daemon-process.ts";
import { skipIf } from "../../helpers/skip.ts";

const POCL_FILE = "/etc/OpenCL/vendors/pocl.icd";

export const NEEDS_POCL = skipIf(!existsSync(POCL_FILE), "needs PoCL: install pocl-opencl-icd");

/** With these variables, PoCL is card 0. On a busy machine, a second thread would spin while it waits for the first. */
export const POCL = {
	OCL_ICD_VENDORS: POCL_FILE,
	POCL_MAX_PTHREAD_COUNT: "1",
	// The default method compiles for half as long again, and squares no faster with doubles.
	POCL_WORK_GROUP_METHOD: "loops",
	POCL_CACHE_DIR: `${ROOT}node_modules/.cache/pocl`,
};

// PoCL compiles for many seconds for each exponent and length, and keeps the result. So the tests share these exponents.

/** Neighbours in the search, for which a card has the lengths 36K and 40K, and a node finds no factor. */
export const [FIRST, SECOND] = [619_979, 619_981];
/** Its factor 2kp + 1 has the prime k = 2477, so only stage 2 finds it. */
export const [FACTORED, FACTOR] = [621_043, "3076647023"];
/** The largest prime that the shortest fixed-point shape takes. */
export const FIXED_POINT_EXPONENT = 858_113;

let stubFolder = "";

/** The variables for a process whose OpenCL library is stub-driver.c, which describes its settings. */
export function stubDriver(settings: Record<string, string> = {}): Record<string, string> {
	if (!existsSync(stubFolder)) {
		stubFolder = temporaryFolder();
		const real = execFileSync("cc", ["-print-file-name=libOpenCL.so.1"], { encoding: "utf8" }).trim();
		const files = [join(import.meta.dirname, "stub-driver.c"), "-o", join(stubFolder, "libOpenCL.so.1")];
		execFileSync("cc", ["-shared", "-fPIC", `-DREAL_LIBRARY="${real}"`, ...files]);
	}
	return { ...POCL, LD_LIBRARY_PATH: stubFolder, ...settings };
}
