// The URLs of the server that this script was loaded from.

/** If the page was opened as http://user:password@host, fetch() refuses a relative URL. */
export function serverUrl(path: string): string {
	return new URL(path, location.origin + location.pathname).href;
}
