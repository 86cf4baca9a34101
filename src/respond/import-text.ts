// Imports a JavaScript module from its source text, in a worker of any browser. link.ts uses it to load students'
// solutions.

/** The blob: URL of each file's latest version. WebKit's stack traces show it in place of the file's name. */
export const latestUrls = new Map<string, string>();
let importCount = 0;
let canImportBlobs: Promise<boolean> | undefined;

/** Imports `code` as a module, and runs it again at each call. Stack traces name it `file`. */
export async function importText(code: string, file: string): Promise<Readonly<Record<string, unknown>>> {
	// The count makes each data: URL unique, since a browser runs a module only once for each URL.
	const text = `${code}\n// ${++importCount}\n//# sourceURL=${file}`;
	// In WebKit, a worker of a page that was opened from disk cannot import a blob: URL. A data: URL is only the
	// fallback, because it takes more memory.
	canImportBlobs ??= importBlob("", "").then(
		() => true,
		() => false,
	);
	return (await canImportBlobs)
		? importBlob(text, file)
		: import(/* @vite-ignore */ `data:text/javascript;charset=utf-8,${encodeURIComponent(text)}`);
}

async function importBlob(text: string, file: string): Promise<Readonly<Record<string, unknown>>> {
	const url = URL.createObjectURL(new Blob([text], { type: "text/javascript" }));
	latestUrls.set(file, url);
	try {
		return await import(/* @vite-ignore */ url);
	} finally {
		URL.revokeObjectURL(url);
	}
}
