// A node is suspended, as by Ctrl-Z, in the middle of a call of its user's function.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { PlainPeer } from "../helpers/plain-peer.ts";
import { HAS_PROC, suspend } from "../helpers/process-tree.ts";
import { test } from "../helpers/test-with-bed.ts";
import { until } from "../helpers/until.ts";

/** This exceeds the time limit of a call in either language. */
const SUSPENDED_MS = 20_000;
/** The first call creates the marker file, and lasts until it is terminated. Later calls print a line. */
const FILES = {
	"respond.py": `import os
def respond(*message):
    if not os.path.exists(MARKER):
        open(MARKER, "w").close()
        while True: pass
    print("called again")`,
	"respond.mjs": `import { existsSync, writeFileSync } from "node:fs";
export default function respond() {
	if (!existsSync(MARKER)) for (writeFileSync(MARKER, ""); ; );
	console.warn("called again");
	return [];
}`,
};

test.concurrent.for(Object.entries(FILES))(
	"%s is not blamed, and runs again without a save",
	async ([name, code], { bed, expect, skip }) => {
		skip(!HAS_PROC, "there is no /proc here");
		const folder = bed.folder();
		const [file, marker] = [join(folder, name), join(folder, "in-call")];
		writeFileSync(file, code.replaceAll("MARKER", JSON.stringify(marker)));

		const node = await bed.node(["--respond", file, "--stale-after", "600"]);
		const peer = await PlainPeer.dial(node.port, 70_009);
		peer.send("PING");
		await until("the call has begun", () => existsSync(marker));

		const resume = await suspend(node.pid);
		await sleep(SUSPENDED_MS);
		resume();
		await until("the function is called again", () => {
			peer.send("PING");
			return node.stderr.includes("called again");
		});
		peer.close();
		expect(node.log.filter(({ msg }) => msg === "respond failed")).toEqual([]);
	},
);
