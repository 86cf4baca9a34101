// The Node of this machine's login shell, for tests of what users with a Node below 24 see.
import { spawnSync } from "node:child_process";

const shell = spawnSync("bash", ["-lc", "node -p '[process.versions.node, process.execPath].join()'"], {
	encoding: "utf8",
	env: { HOME: process.env["HOME"] ?? "/", PATH: "/usr/local/bin:/usr/bin:/bin" },
});
const [version = "", path = ""] = (shell.stdout ?? "").trim().split(",");

export const OLD_NODE = path;
export const HAS_OLD_NODE = Number.parseInt(version, 10) < 24;
