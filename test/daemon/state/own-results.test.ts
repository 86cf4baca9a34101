// "My latest results" must not include the work of others.
import { expect, it } from "vitest";
import { OwnResults } from "../../../src/daemon/state/own-results.ts";
import { type Batch, recordsOf } from "../../../src/search/batch.ts";
import { packFactors } from "../../../src/search/record.ts";

it("an imported factor is not a result of the node that has published it", () => {
	const records: Batch["records"] = [...packFactors([{ exponent: 160_078_661, factor: "196167505085094841" }])];
	expect(recordsOf({ records })).toHaveLength(1);
	const results = new OwnResults();
	results.onStored({ time: 1, records } as Batch);
	expect(results.latest).toEqual([]);
});
