// The URLs of the server that this script was loaded from.

/**
 * Makes a path absolute, because fetch() rejects relative URLs on a page that was opened as http://user:password@host.
 */
export function serverUrl(path: string): string {
	return new URL(path, location.origin + location.pathname).href;
}
