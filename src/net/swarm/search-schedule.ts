// How long a node waits between searches of the DHT for other nodes: exponential backoff while it has too few links,
// and a long interval once it has enough.
import { backoffDelay } from "../../common/backoff.ts";

/**
 * The interval between searches while the DHT does not answer. It is short because the internet connection may return
 * at any moment.
 */
const OFFLINE_INTERVAL_MS = 3_000;
const BACKOFF_MS = { min: 8_000, max: 300_000 };
/**
 * The interval between DHT searches once the node has enough links. A search also renews the node's announcement, which
 * the DHT forgets after twice this time.
 */
const REFRESH_INTERVAL_MS = 600_000;

/**
 * The delay before the next search, in milliseconds. `searches` is how many searches the DHT has answered while the
 * node had too few links; null if it has enough links.
 */
export function pauseAfterSearch(didDhtAnswer: boolean, searches: number | null, random: () => number): number {
	// The jitter keeps nodes from searching in step.
	const jitter = 0.75 + random() / 4;
	if (!didDhtAnswer) return jitter * OFFLINE_INTERVAL_MS;
	if (searches === null) return jitter * REFRESH_INTERVAL_MS;
	return jitter * backoffDelay(searches - 1, BACKOFF_MS);
}
