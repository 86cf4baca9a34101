// Limits and periods of everything around the base protocol, each with the reason for its value. Those of the base protocol itself are in base/limits.ts.
import type { Rate } from "../common/token-bucket.ts";
import { PRIME_TTL } from "./base/limits.ts";

/** A larger ttl is reduced to this when a PRIME is forwarded, one hop more than in the base protocol. A ttl of 64 would spread an address through the whole network. */
export const FORWARDED_TTL_MAX = PRIME_TTL + 1;

/** The deepest nesting of JSON. The messages of the protocol need less, and deep JSON only serves to break parsers. */
export const JSON_DEPTH_MAX = 16;
/** A line of this length cannot contain a message and, in addition, JSON that is nested this deeply. */
export const SHORT_LINE_CHARACTERS = 120;

/** A link without a valid message for this time is closed. */
export const FIRST_MESSAGE_MS = 10_000;

/** The most other peers to which a new one is introduced at once. */
export const INTRODUCTIONS_MAX = 16;

/** How many links this node opens to learned addresses. With those that others open it has 16 on average, which reach a thousand nodes in three hops. */
export const DIALLED_LINKS = 8;
/** A node with all its links replaces one of them after this time, and then after twice as long each time: most often while a network forms. */
export const FIRST_STAY_MS = 2_000;
/**
 * A node with fewer links over the DHT than `least` dials others. With `most`, a new link replaces another one. Six random links keep a network of a million
 * nodes connected. More only cost pings.
 */
export const DHT_LINKS = { least: 8, most: 16 } as const;
/** For a metered connection: one link may fail. */
export const QUIET_DHT_LINKS = { least: 2, most: 3 } as const;
/** Nodes of the DHT that are remembered besides those with a link: enough to choose from, and to start again if the DHT does not answer. */
export const DHT_CANDIDATES = 64;
/** Hole punching may take half a minute and fills the port table of a router, so only a few dials run at once. */
export const DHT_DIALS_AT_ONCE = 3;
/** How often one link over the DHT is exchanged: seldom enough to cost nothing, and often enough that no closed group lasts a day. */
export const EXCHANGE_EVERY_MS = 600_000;
/** The pause before a node of the DHT is dialled again is as long as its absence, within these limits. */
export const DHT_REDIAL_LEAST_MS = 5_000;
export const DHT_REDIAL_MOST_MS = 600_000;
/** The most learned addresses that are remembered. */
export const LEARNED_ADDRESSES_MAX = 256;
/** The most learned addresses that may be dialled for the first time within a minute, so that a node cannot be misused as a port scanner. */
export const UNVERIFIED_DIALS_PER_MINUTE = 20;
/** The pause before an address is dialled again: random, up to a limit between these two that grows with the absence of the peer. */
export const REDIAL_LEAST_MS = 1_000;
export const REDIAL_MOST_MS = 30_000;
export const REDIAL_SHARE_OF_ABSENCE = 1 / 8;
/** The most signed PRIMEs whose signatures are being checked. A check takes a tenth of a millisecond, outside of the event loop. */
export const PENDING_SIGNATURES_MAX = 256;

/** If a new link claims the id of a connected node without a proof, the earlier link has this time to answer a PING: two round trips to anywhere. */
export const CONTENDER_MS = 2_000;

/** A link that lasted this long counts as stable: the absence of its peer begins when it ends. After a shorter link the earlier absence continues. */
export const STABLE_LINK_MS = 15_000;
/** A learned address that never led to a node is given up after this many failures. */
export const LEARNED_FAILURES = 4;
/** Any other learned address is given up after this time without the node. Each is then tried again once in this time. */
export const LEARNED_PAUSE_MS = 600_000;

/** The rate of new PRIMEs that is accepted on one link, far above what an honest network needs. */
export const PRIME_RATE: Rate = { burst: 1_000, eachSecond: 100 };
/** The rate of test broadcasts that users can start at one node. */
export const RUMOUR_RATE: Rate = { burst: 4, eachSecond: 2 };
/** The rate at which a node forwards PRIMEs on one link: lower than PRIME_RATE, so that a flood cannot exhaust what the receiver accepts. */
export const FORWARD_RATE: Rate = { burst: 800, eachSecond: 80 };

/** The rate of LEASEs on one link. A node forwards leases once a second. Each LEASE costs as many signature checks as it contains leases. */
export const LEASE_RATE: Rate = { burst: 100, eachSecond: 5 };
/** The rate of HAVEs on one link. A node announces new batches every 2 s, more often near the end of a search, and thousands of journals when a link opens. */
export const HAVE_RATE: Rate = { burst: 200, eachSecond: 5 };
/** The rate of WANTs on one link. Each is answered from the disk. */
export const WANT_RATE: Rate = { burst: 100, eachSecond: 50 };
/** The rate of PIECEs on one link. The next one is requested when the previous one has arrived. 50 a second are a megabyte. */
export const PIECE_RATE: Rate = { burst: 100, eachSecond: 50 };
/** The rate of KEYs and PROOFs on one link. Each is sent only once, and a PROOF costs a signature. */
export const IDENTITY_RATE: Rate = { burst: 2, eachSecond: 0.1 };

/** The most announced primes that are remembered although they are not verified here, in case they will be. */
export const CLAIMS_MAX = 1_024;
/** The most undecided claims that are shown to users. */
export const UNVERIFIED_CLAIMS_MAX = 64;
/** A claim whose test would take longer than this is looked up in the list of known primes instead. */
export const LONGEST_CHECK_SECONDS = 60;

/** A host with this many penalty points is banned for an hour. Points are halved every 10 minutes. */
export const BAN_POINTS = 100;
export const BAN_MS = 3_600_000;
export const FAULT_HALF_LIFE_MS = 600_000;
/** The most hosts whose points are remembered. */
export const FAULT_HOSTS_MAX = 10_000;
