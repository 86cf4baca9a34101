// The limits and intervals of the base protocol (docs/protocol/base.md). Some are the defaults of command-line options.

/**
 * The default intervals of the periodic routines: a node searches every 10 s and pings every 5 s. Every second it
 * evicts the peers that have been silent for more than 10 s.
 */
export const GENERATE_INTERVAL_MS = 10_000;
export const PING_INTERVAL_MS = 5_000;
export const EVICT_INTERVAL_MS = 1_000;
export const STALE_AFTER_MS = 10_000;
/** The longest random delay before a routine first runs, so that nodes that start together do not send in lockstep. */
export const START_JITTER_MS = 2_000;
/**
 * How often a node sends its largest prime to one peer, so that it also reaches nodes beyond the three hops of the
 * flood.
 */
export const CATCH_UP_INTERVAL_MS = 30_000;

/** The time to live of a new PRIME: it is forwarded twice, so it travels three hops. */
export const PRIME_TTL = 2;
/** The largest valid ttl. Exceeding it is a protocol violation. */
export const MAX_VALID_TTL = 64;
/** The longest address in a message: a DNS name of 253 characters and a port. */
export const MAX_ADDRESS_LENGTH = 262;
/** How many characters of an unknown message type are logged. */
export const MAX_LOGGED_TYPE_LENGTH = 32;

/**
 * If the evict routine is delayed by more than this, the process was probably suspended, not just busy. The delay does
 * not count as silence of the peers.
 */
export const SUSPENDED_MS = 500;

/**
 * How many messages of one originator are remembered to detect duplicates: what a peer sends in 10 minutes of pings and
 * pongs.
 */
export const MAX_SEEN_PER_ORIGINATOR = 256;
/** How many originators' messages are remembered: one per possible peer. This takes up to 14 MB. */
export const MAX_ORIGINATORS = 1_024;

export const MAX_PEERS = 1_024;
/**
 * Once the peer list is this long, nodes that are known only from forwarded messages are not added. The rest is
 * reserved for 128 connected nodes.
 */
export const MAX_INDIRECT_PEERS = MAX_PEERS - 128;

/**
 * Two nodes that announce the same prime within this time count as having found it independently, because an
 * announcement takes seconds to spread.
 */
export const FOUND_TOGETHER_MS = 30_000;
/** How many ids the field `peers` of a log line lists. */
export const MAX_LOGGED_PEERS = 16;
