// Reading the output of another program.
import { once } from "node:events";
import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { readOutputLines } from "../../src/platform/output-lines.ts";

async function linesOf(chunks: string[]) {
	const stream = Readable.from(chunks.map((chunk) => Buffer.from(chunk)));
	const lines: string[] = [];
	readOutputLines(stream, (line) => lines.push(line));
	await once(stream, "end");
	return lines;
}

it("finds the lines, wherever the chunks end", async () => {
	expect(await linesOf(["a\r", "\nb", "c\n\nd\re"])).toEqual(["a", "bc", "", "d", "e"]);
});

it("cuts off a line that does not end, and continues with the next", async () => {
	const lines = await linesOf([...Array<string>(100).fill("x".repeat(50_000)), "\nnext\n"]);
	expect(lines.map((line) => line.length)).toEqual([65_539, 4]);
});
