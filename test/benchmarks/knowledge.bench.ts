// npm run bench:knowledge measures the memory that a million records take, and the time of each
// operation of a node on them.
import { Knowledge } from "../../src/search/knowledge/knowledge.ts";
import { candidates, packedRecords } from "../search/knowledge/records.ts";

const EXPONENTS = 1_000_000;
const RECORDS = 1_050_000;
const OPEN_BLOCKS = 40_000;

function timed<Result>(name: string, work: () => Result, times = 1): Result {
	const before = process.threadCpuUsage();
	let result = work();
	for (let time = 1; time < times; time++) result = work();

	const { user, system } = process.threadCpuUsage(before);
	console.log(`${name.padEnd(60)} ${((user + system) / 1_000 / times).toFixed(3).padStart(10)} ms`);
	return result;
}

const exponents = timed("list the candidates", () => candidates(EXPONENTS));
const chunk = packedRecords(exponents, RECORDS);
const keys = Uint32Array.from({ length: 100 }, (_, key) => key);

const knowledge = new Knowledge({});
for (const key of keys) knowledge.setTrusted(key, true);
timed(`add ${RECORDS} records`, () => knowledge.addPacked(chunk, keys));
const { bytes } = knowledge.size;
console.log(
	`${knowledge.size.records} records in ${(bytes / 1e6).toFixed(1)} MB, ${(bytes / RECORDS).toFixed(1)} bytes each`,
);

timed("find the lowest open exponent", () => knowledge.frontier);
console.log(`${knowledge.frontier}; ${(knowledge.size.bytes / 1e6).toFixed(1)} MB`);

timed(`find the first ${OPEN_BLOCKS} open blocks`, () => {
	while (knowledge.openBlocks(OPEN_BLOCKS, () => false).length < OPEN_BLOCKS);
});
const blocks = timed(`open blocks, ${OPEN_BLOCKS} of them`, () => knowledge.openBlocks(OPEN_BLOCKS, () => false), 20);
const taken = new Set(blocks.map(({ start }) => start));
timed(
	`open blocks, 8 behind ${OPEN_BLOCKS} that are skipped`,
	() => knowledge.openBlocks(8, (start) => taken.has(start)),
	20,
);
const open = blocks.flatMap((block) => block.open);
timed("add a batch of 400 records near the frontier", () => {
	for (let row = 0; row < 400; row++) {
		knowledge.add(0, { kind: "LL", exponent: open[row * 7]!, res64: "0123456789ABCDEF", shift: 0 });
	}
});
timed("frontier", () => knowledge.frontier, 1_000);

const log = Array.from({ length: 201 }, (_, index) => 100 * 1e6 ** (index / 200));
const linear = Array.from({ length: 201 }, (_, index) => 100 + index * 499_999.5);
timed("strip of 200 columns from 100 to 100 million, log scale", () => knowledge.states.strip(log), 20);
timed("strip of 200 columns from 100 to 100 million, linear scale", () => knowledge.states.strip(linear), 20);
timed("gaps", () => knowledge.gaps(20), 20);
timed("distrust a key with 10,000 records", () => knowledge.setTrusted(7, false));
timed("find its open exponents again", () => knowledge.frontier);
