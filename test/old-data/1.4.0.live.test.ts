// A node, `work` and a service of 1.4.0 keep their results, cofactors' tests, passwords and measured plans.
import { realpathSync } from "node:fs";
import { afterEach, expect, it } from "vitest";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const WORK = "work --exit-when-done --nice 0 --proof-power 2";

it("a node keeps its key, and its results with their times, also the unsigned ones", async () => {
	const folder = new OldFolder(bed, "1.4.0");
	const results = async () => parseResults((await folder.run("results --all")).stdout);
	expect(await results()).toMatchObject(folder.resultsIn("expected-results.txt"));

	// With --links 0 it does not dial the port of its remembered peer, which another test may use.
	const options = "--http 0 --name Ada --workers 0 --links 0 --from 9680 --to 9900";
	const node = await folder.start(`--id 26200 --port ${await freePorts()} ${options}`).listening();
	expect(await node.state()).toMatchObject({ key: "HPWnCppvVh9nCcF2TCUyidw6kT4gegDu3aThj5icmFw" });

	await node.logged("node started");
	await node.end("SIGTERM");
	expect(await results()).toMatchObject(folder.resultsIn("expected-results.txt"));
});

it("the test of a cofactor continues, and gets its proof", async () => {
	const folder = new OldFolder(bed, "1.4.0-work/half");
	await folder.run(WORK);
	expect(folder.resultsIn("results.json.txt")).toMatchObject([
		{ res64: "28764682DC72C471", "shift-count": 9_598, proof: { md5: "b8e95e5d24516d6bf8bcf7f983956ad5" } },
	]);
	expect(folder.read("worktodo.txt")).toBe("# my own list\n");
});

it("a recorded result of a cofactor is written once, without a new test", async () => {
	const folder = new OldFolder(bed, "1.4.0-work/recorded");
	await folder.run(WORK);
	expect(folder.resultsIn("results.json.txt")).toMatchObject([
		{ status: "P" },
		{ "known-factors": ["240169"] },
		{ "known-factors": ["240169", "60282169"], timestamp: "2026-12-30 11:28:10" },
	]);
});

it("a status file with a failure of AutoPrimeNet opens", async () => {
	const folder = new OldFolder(bed, "1.4.0-work/failing");
	expect(JSON.parse((await folder.run("status --json")).stdout)).toMatchObject({ running: false });
});

it("the command line of an installed service starts the same node, with its password", async () => {
	const folder = new OldFolder(bed, "1.4.0-service");
	const report = folder.read("node-service.json");
	folder.write("node-service.json", report.replaceAll("/srv/sophie", realpathSync(folder.path)));

	const [execStart] = /^ExecStart=.*/m.exec(folder.read("gimps-node.service"))!;
	const words = [...execStart.matchAll(/"(.*?)"/g)].slice(2).map(([, word]) => word);
	const line = words
		.join(" ")
		.replace("--http=26210", "--http=0")
		.replace("--port=26220", `--port=${await freePorts()} --id=26220`)
		.replace("/srv/sophie/.local/state/gimps-node", folder.path);
	const node = await folder.start(line).listening();
	expect((await fetch(`${node.url}/state`)).status).toBe(401);

	const authorization = `Basic ${Buffer.from(`me:${folder.read("password.txt").trim()}`).toString("base64")}`;
	expect(await (await fetch(`${node.url}/state`, { headers: { authorization } })).json()).toMatchObject({
		key: "3B-xkXIOGBH7TIckSpSgjCqDLbOWkrLPNxl1cEWtm3U",
	});
});

it("a measured plan stays in its file beside a new one", async () => {
	const folder = new OldFolder(bed, "1.4.0-plans");
	const plans = () => JSON.parse(folder.read("gimps-data/plans.json"));
	const before = plans();
	const test = folder.start("test 756839 --nice 0");
	await expect.poll(() => Object.keys(plans())).toHaveLength(2);

	await test.end("SIGTERM");
	expect(plans()).toMatchObject(before);
});
