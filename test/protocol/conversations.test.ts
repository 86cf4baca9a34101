// Golden conversations: the first lines of each file say which rule of the protocol it tests. After
// a change of behaviour, GIMPS_WRITE_CONVERSATIONS=1 regenerates the files, so that the diff can be
// reviewed.
import { readFileSync, globSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { runConversation } from "./conversation.ts";

const folder = new URL("conversations/", import.meta.url);

it.each(globSync("*", { cwd: folder }))("%s", (name) => {
	const file = new URL(name, folder);
	const text = readFileSync(file, "utf8");
	const actual = runConversation(text);
	if (process.env["GIMPS_WRITE_CONVERSATIONS"] === "1") writeFileSync(file, actual);
	else expect(actual, `if this is intended, GIMPS_WRITE_CONVERSATIONS=1 rewrites ${file.pathname}`).toBe(text);
});
