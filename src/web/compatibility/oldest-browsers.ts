// The oldest browsers that the pages support, and the build plugins that provide that support. Safari 16.4 is the first
// with WebAssembly SIMD, which the squaring code needs, and runs on an iPhone 8. test/web/compatibility.live.test.ts
// checks the built pages against these versions.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Plugin } from "vite";

export const OLDEST_BROWSERS = { safari: "16.4", chrome: "112", firefox: "115" } as const;

/**
 * OLDEST_BROWSERS as build targets. Vite rewrites newer syntax of JavaScript and CSS for these targets, but adds no
 * missing functions.
 */
export const TARGETS = Object.entries(OLDEST_BROWSERS).map(([browser, version]) => `${browser}${version}`);

const read = (file: string): string => readFileSync(new URL(file, import.meta.url), "utf8");

/** Starts every script with polyfills.js, so that neither a worker nor the order of imports can miss it. */
export const polyfills: Plugin = { name: "polyfills", intro: () => read("polyfills.js") };

/**
 * Adds too-old.js to each page. Served pages get it as a file, since their Content-Security-Policy forbids inline
 * scripts.
 */
export function tooOldNotice(isInline: boolean): Plugin {
	const { safari, chrome, firefox } = OLDEST_BROWSERS;
	const source = read("too-old.js").replace(
		"OLDEST_BROWSERS",
		`Safari ${safari}, Chrome ${chrome} or Firefox ${firefox}`,
	);
	const fileName = `assets/too-old-${createHash("sha256").update(source).digest("hex").slice(0, 8)}.js`;
	const content = isInline ? { children: source } : { attrs: { src: `./${fileName}` } };
	return {
		name: "notice for old browsers",
		transformIndexHtml: { order: "post", handler: () => [{ tag: "script", injectTo: "body", ...content }] },
		generateBundle() {
			if (!isInline) this.emitFile({ type: "asset", fileName, source });
		},
	};
}
