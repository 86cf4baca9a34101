// Limits and periods that several files of the search share, each with the reason for its value. All others are in the file that uses them.
// docs/SEARCH.md explains the rules to which they belong.

/** Every node tests the exponents below this itself: each takes a millisecond or two at most, which is less than a message about it. */
export const MIN_SHARED_EXPONENT = 4_096;

/** A node takes blocks for about this much work at a time, according to its own measured speed. */
export const WORK_PER_LEASE_MS = 20_000;

/**
 * The shortest lease; nodes with long tests take longer ones. It ends after this time unless it is renewed. Three times WORK_PER_LEASE_MS: a short delay loses nothing,
 * and the work of a dead node is soon free.
 */
export const MIN_LEASE_SECONDS = 60;
/** After this time nearly all nodes have received a new lease. A new partner is sent all leases at once. */
export const LEASE_PROPAGATION_MS = 3_000;
/** A lease for a longer time is rejected. */
export const MAX_LEASE_SECONDS = 3_600;
/** The most blocks in one lease: what the fastest machine takes at a time at the smallest exponents. */
export const MAX_BLOCKS_PER_LEASE = 64;
/** The most leases in one LEASE. The longest takes less than 1 KiB, so all of them fit into a line of 64 KiB. */
export const MAX_LEASES_PER_MESSAGE = 64;

/** A result waits at most this long for its batch. A crash can cost that much work, while a shorter time would only make more batches. */
export const BATCH_INTERVAL_MS = 5_000;
/** The most keys that have a journal here. Untrusted ones make room for newer ones. */
export const MAX_JOURNALS = 10_000;
/** If a table has no room for something new, this share of the room is freed at once, so that this happens rarely. */
export const EVICTION_FRACTION = 1 / 16;

/** The most journals that one HAVE names: 16 KiB. */
export const MAX_HEADS_PER_MESSAGE = 256;
/** The most batches of one journal in one request. */
export const MAX_BATCHES_PER_WANT = 8;
/** The most requests in one WANT. */
export const MAX_WANTS_PER_MESSAGE = 64;
/** The most batches in one RESULT. */
export const MAX_BATCHES_PER_MESSAGE = 64;
/** A RESULT with this many bytes of batches is full: with another batch of the greatest length it still fits into a line of 64 KiB. */
export const FULL_RESULT_BYTES = 24 * 1_024;
/** If a request brings nothing for this time, another partner is asked. */
export const WANT_TIMEOUT_MS = 10_000;

/** The bytes of a proof file that are requested at once: 32 KiB on a line. */
export const PROOF_PIECE_BYTES = 24_576;
/** The most proof files that a node fetches or checks at the same time, one of each key, and that it sends to one partner. A file is up to 450 MB long. */
export const MAX_CONCURRENT_PROOFS = 4;

/** A key becomes trusted once trusted keys have confirmed this many of its results. With 5, a young network would make twice as many tests. */
export const CONFIRMATIONS_FOR_TRUST = 3;
/** Longer tests are not made only to find out whether a key can be trusted. */
export const MAX_TRUST_CHECK_MS = 60_000;
/** The share of the results of trusted keys that other nodes test again. */
export const DOUBLE_CHECK_SHARE = 1 / 20;
/** A check that takes more than a minute is made only up to this multiple of the lowest open exponent, so that results far above cannot stop the search. */
export const MAX_CHECK_FRONTIER_RATIO = 2;
