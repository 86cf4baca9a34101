// Members of 1.12.0 keep proofs that are exported but not uploaded, and `work` continues its test. The relay Rita has
// five of Dan's proofs, four of them exported.
import { freePorts } from "../helpers/ports.ts";
import { test } from "../helpers/test-with-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

test.for(["rita", "dan"])(
	"%s keeps all results, and every proof that was only exported",
	async (member, { bed, expect }) => {
		const old = new OldFolder(bed, `1.12.0/${member}`);
		const expected = new OldFolder(bed, "1.12.0").resultsIn("expected-results.txt") as Record<string, unknown>[];
		const facts = expected
			.slice(0, -1)
			.map(({ exponent, status, timestamp, member: name }) => ({ exponent, status, timestamp, member: name }));
		const results = parseResults((await old.run("results --all")).stdout);
		expect(results).toEqual(expect.arrayContaining(facts.map((each) => expect.objectContaining(each))));

		const proofs = old.find("gimps-data/*/proofs/*.proof");
		expect(proofs).toHaveLength(5);
		const options = `--id ${member === "rita" ? 19_200 : 19_201} --port ${await freePorts()} --forget-peers`;
		const node = old.start(
			`join gimps-data/invitation.txt --workers 0 --prove-above 0 --proof-disk 0.000001 ${options}`,
		);
		await node.logged("node started");
		await node.end("SIGTERM");
		expect(old.find("gimps-data/*/proofs/*.proof")).toEqual(proofs);
	},
);

test("a work folder continues its test and its proof", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.12.0-work");
	const { stdout } = await old.run("work --exit-when-done --proof-power 2 --nice 0");
	expect(parseResults(stdout)).toMatchObject([
		{ res64: "3C9588865E7FBD4A", "shift-count": 48_065, proof: { md5: "57a89b79fbd6a307295b81a86ea88357" } },
		{ exponent: 9_719, res64: "04FBDB12D4E0B40D" },
	]);
	expect(old.read("worktodo.txt")).toBe("# my own list\n");
});
