// A source module starts its processes and threads from the source files beside it. In live tests, which have a build,
// this plugin makes it start their bundles instead: Node loads one file in a quarter of the time of a hundred.
import type { Plugin } from "vitest/config";

const SOURCE = new URL("../../src/", import.meta.url).href;
const BUILT = new URL("../../dist/", import.meta.url).href;
/** An expression for the URL that the module has in the build. */
const BUILT_URL = `import.meta.url.replace("${SOURCE}", "${BUILT}").replace(/ts$/, "js")`;

export const builtEntryPoints: Plugin = {
	name: "start built entry points",
	transform: {
		// Only the modules that locate an entry point ask for their own extension.
		filter: { id: "**/src/**", code: "extname(import.meta.url)" },
		handler: (code) => ({ code: code.replaceAll("import.meta.url", () => BUILT_URL), map: null }),
	},
};
