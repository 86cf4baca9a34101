import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { restartAfterCrashes } from "../../../src/cli/service/restarts.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

test("a service is started again after a kill and after an error, but not after it has saved and ended", async () => {
	const starts = join(bed.folder(), "starts");
	const script = `fs.appendFileSync(process.argv[1], "x");
		const count = fs.statSync(process.argv[1]).size;
		if (count === 1) process.kill(process.pid, "SIGKILL");
		process.exit(count === 2 ? 1 : 130);`;
	await restartAfterCrashes(["-e", script, starts], 0);
	expect(readFileSync(starts, "utf8")).toBe("xxx");
});
