// Builds the server's pages into dist/page, with scripts and styles in separate files, as their content security policy requires. With --mode standalone
// it builds the page without a server into dist/standalone, as one file that contains its scripts and styles, plus micropython.js.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { defineConfig, type Plugin } from "vite";

function compress(content: string | Buffer): string {
	return gzipSync(content, { level: 9 }).toString("base64");
}

/** Inlines the styles and the script. The script is compressed, which about halves the file. */
const singleFile: Plugin = {
	name: "one file",
	enforce: "post",
	generateBundle(_, bundle) {
		const page = Object.values(bundle).find(({ fileName }) => fileName.endsWith(".html"));
		if (page?.type !== "asset") throw new Error("there is no page");
		for (const part of Object.values(bundle)) {
			if (part === page) continue;
			const [tag, inline] =
				part.type === "chunk"
					? [/<script[^>]* src="[^"]*"[^>]*><\/script>/, `<script type="module">${selfExtracting(part.code)}</script>`]
					: [/<link[^>]* rel="stylesheet"[^>]*>/, `<style>${String(part.source)}</style>`];
			page.source = String(page.source).replace(tag, () => inline);
			delete bundle[part.fileName];
		}
	},
};

/** Returns a script that contains this one in compressed form, and runs it. */
function selfExtracting(script: string): string {
	return `const bytes = Uint8Array.from(atob("${compress(script)}"), (character) => character.charCodeAt(0));
const text = await new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))).text();
document.head.append(Object.assign(document.createElement("script"), { type: "module", text }));`;
}

/** Modules of the engine that need Node. A browser gets engine/browser/runtime.ts instead. */
const NODE_ONLY = /\/(host\/(flags|hexadecimal|machine|thread-task)|native\/native-library|platform\/file-error|transform\/team)\.ts$/;

const browserRuntime: Plugin = {
	name: "browser runtime",
	enforce: "pre",
	async resolveId(source, importer) {
		if (importer === undefined || !source.startsWith(".")) return null;
		const found = await this.resolve(source, importer, { skipSelf: true });
		return found !== null && NODE_ONLY.test(found.id) ? fileURLToPath(new URL("../engine/browser/runtime.ts", import.meta.url)) : null;
	},
};

const MICROPYTHON = "@micropython/micropython-webassembly-pyscript";
const NOTICE = `MicroPython, for functions in Python on the page of gimps-node. Copyright (c) 2013-2025 Damien P. George.

Permission is hereby granted, free of charge, to any person obtaining a copy of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY, FITNESS
FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER LIABILITY, WHETHER
IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM, OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE SOFTWARE.`;

/** Writes micropython.js, which the page loads if a visitor chooses Python. It is a script because a page opened from disk may not fetch other files. */
const python: Plugin = {
	name: "python",
	enforce: "post",
	generateBundle() {
		const read = (name: string): string => compress(readFileSync(createRequire(import.meta.url).resolve(`${MICROPYTHON}/${name}`)));
		try {
			const parts = { script: read("micropython.mjs"), wasm: read("micropython.wasm") };
			const source = `/* ${NOTICE} */\nvar MICROPYTHON = ${JSON.stringify(parts)};\n`;
			this.emitFile({ type: "asset", fileName: "micropython.js", source });
		} catch {
			this.warn(`the page will have no Python: ${MICROPYTHON} is not installed`);
		}
	},
};

/** Rolldown would warn of slow plugins on a busy machine. */
const checks = { bundlerTimings: false };

export default defineConfig(({ mode }) => {
	const isStandalone = mode === "standalone";
	return {
		// Relative URLs, so that the page also works under the path prefix of a reverse proxy.
		base: "./",
		publicDir: isStandalone ? false : "public",
		oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
		build: {
			outDir: `../../dist/${isStandalone ? "standalone" : "page"}`,
			emptyOutDir: true,
			target: "es2023",
			// This target predates light-dark(), so Vite replaces that function, which not every browser understands on a canvas.
			cssTarget: "chrome119",
			assetsInlineLimit: 0,
			modulePreload: { polyfill: false },
			rollupOptions: { checks, input: isStandalone ? "src/web/standalone.html" : ["src/web/index.html", "src/web/join.html"] },
		},
		// Chromium does not load module workers for a page opened from disk.
		worker: { format: isStandalone ? ("iife" as const) : ("es" as const), plugins: () => [browserRuntime], rollupOptions: { checks } },
		plugins: isStandalone ? [singleFile, python] : [],
	};
});
