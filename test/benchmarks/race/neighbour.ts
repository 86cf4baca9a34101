// A program that competes for the L3 cache and the memory: it updates each cache line of a large array, over and over.
const BYTES = 256 * 2 ** 20;
const DOUBLES_PER_LINE = 8;

const array = new Float64Array(BYTES / Float64Array.BYTES_PER_ELEMENT);
const parent = process.ppid;
while (process.ppid === parent) {
	for (let i = 0; i < array.length; i += DOUBLES_PER_LINE) array[i]!++;
}
