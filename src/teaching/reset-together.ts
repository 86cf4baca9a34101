// Resets several nodes over HTTP, so that no prime of the earlier run survives.

/** Even a node that is stuck in the student's function answers within this time. */
const TIMEOUT_MS = 20_000;

/**
 * All nodes are put to sleep first, and the reset wakes them. Otherwise a node whose request arrives late would send its
 * old prime to a peer that has already been reset. Failures are ignored: an unresponsive node is already shown as such,
 * and a restarted one starts fresh anyway.
 */
export async function resetTogether(
	urls: readonly string[],
	headers: Readonly<Record<string, string>> = {},
): Promise<void> {
	const post = async (url: string): Promise<void> => {
		const response = await fetch(url, { method: "POST", headers, signal: AbortSignal.timeout(TIMEOUT_MS) });
		await response.body?.cancel();
	};
	await Promise.allSettled(urls.map((url) => post(`${url}/sleep`)));
	await Promise.allSettled(urls.map((url) => post(`${url}/reset`)));
}
