// What docs/reference/logs.md adds to the sentence of a log line. A sentence that says everything has no note.
import type { EventName } from "../../../src/daemon/logging/events.ts";

export const LOG_NOTES: Partial<Record<EventName, string>> = {
	"search-failed": "the exponent is tested again later",
	"check-failed": "the claim stays unverified, unless it is a known Mersenne prime",
	"storage-slow": "too many messages were waiting for a write. No result is lost, and peers catch up later",
	"keeping-failed": "results cannot be written to disk. The node keeps them in memory and retries every 5 s",
	"own-mistake":
		"this machine computed [a wrong residue](../design/search.md#5-restarts-lost-data-and-the-end), and continues with a new key; run `gimps-node torture`",
	"folder-lost":
		"another host [took over the folder](files.md#the-lock) while this node was suspended, or the folder or its database was deleted or remained unavailable. The node stops without writing, and exits with code 1",
	"search-abandoned":
		"after three wrong results within 30 days (longer for long tests), the node runs no tests until it is restarted; with `--exit-when-done` it exits with code 1",
	"own-journal-forked":
		"the data folder was copied, or [restored](../running/backups.md#restoring) while the peers were offline. The node continues with a new key",
	"respond-failed":
		"a `--respond` function threw an error, timed out or returned an invalid action, or a new version of its file cannot be loaded (the previous one then stays in use). `at` gives the file, and the line if it is known",
	"respond-overruled":
		"the node [refused or changed](respond.md#what-a-node-overrules) something that a `--respond` function asked for; logged once for each kind and each version of the file",
	"first-fault":
		"a peer violated the protocol; logged once for each link, then only counted. If that peer is your own program, test it with `gimps-node judge`",
	banned: "the host violated the protocol too often",
	"own-id-met": "the node connected to another node with the same id, or (at level `info`) to itself through `--peers`",
	"duplicate-id": "two nodes with the id `peer` connect to the same third node, which accepts only the first",
	"peers-remembered":
		"the [addresses from earlier runs](../running/networks.md#remembered-peers) that the node may dial",
	"outsider-refused":
		"a connection was refused because the two ends do not have the same network key; logged at most once an hour for each host",
	"visitor-refused":
		"a browser could not join; `reason` says which [limit](../course/classroom.md#visitors) was reached",
	"schedule-doubtful": "`--hours` probably means something other than intended; `hint` shows the likely spelling",
	"open-to-all": "anyone who can reach the node can join; to prevent that, use `--network-key`",
	"dashboard-open":
		"anyone who can reach the HTTP port can reset the node or put it to sleep; see [access](http.md#access)",
	"clone-found": "two running `--lan` nodes have the same key, because a machine was cloned with its data folder",
	"peer-evicted":
		"`was_connected` is false if the peer was only named in `--peers` or in a forwarded PRIME, so no connection was lost",
	"not-reachable":
		"other machines cannot connect, because of `--host`, `--http-host` or `--advertise`; `hint` gives the remedy",
	"address-unusable":
		"other machines cannot use the address that the node advertises, as [in Docker](../running/docker.md#one-node-on-each-machine) without `--advertise`",
	"proxy-misconfigured":
		"a browser was refused at the visitor page, or the [proxy](../course/classroom.md#the-link) hides its address; `hint` says what to do",
	"wrong-password": "a request had a wrong [password](http.md#access); logged at most once a minute for each address",
	"table-missed": "only with `--join`",
	"folder-away":
		"the data folder was deleted or its disk is unavailable. The node suspends writes, and resumes if the folder comes back in time",
	"folder-locked":
		"a process on another host has locked the folder but is not renewing the lock. The node will [take over the folder](files.md#the-lock) soon",
	"only-copy":
		"after `leave` or with `--exit-when-done`, the node exits with `results` and `proofs` that no peer is known to have; `what` names them",
	"tests-left-behind":
		"a node is starting for the first time, for example with [another `--port`](../running/backups.md#moving-and-copying), while a stopped node has unfinished tests in `folder`",
	"new-prime":
		"this node has found or verified a prime that is not in its list of known ones ([what to do](../hunting/results.md#if-a-member-finds-a-prime))",
	"club-moved-on": "this node probably has [an earlier range](../hunting/club.md#move-on-to-another-range)",
	"members-idle": "those members probably have [an earlier range](../hunting/club.md#move-on-to-another-range)",
	"range-apart":
		"all other nodes are working on exponents less than half, or more than twice, the size of those in this node's range",
	"nobody-found": "with `--join`: the DHT has no other node with this network name and key",
	engine:
		"for example, a computation error was detected and corrected, a compute process died, or a save or a proof cannot be written. `kind` is `save-failed` or `process-died` where that applies. If errors are frequent, test the machine with `gimps-node torture`",
	ledger:
		"the database or an imported list was damaged or unreadable, other users could read the node's key, commands cannot reach the node, a requeued job is waiting for its folder, or the node has a new key",
	"key-wrong": "the key published a false result; its results no longer count",
	"key-forked": "a copied or restored data folder can cause this; its owner continues with a new key",
	"results-dropped": "the node has reached [its limit on journals](constants.md), or on their size",
	"residue-contradicted":
		"a test on this node produced a residue that differs from the one in an imported list: one of the two is wrong",
	"proof-deleted": "`foreign` is true for another member's proof, and `checked` if the result had been double-checked",
	"proof-disk-full":
		"a club member without workers [stores no more proofs, and only passes them on](../hunting/club.md#where-proofs-are-kept) until you export",
	"copies-offline": "after `leave`; those members may have left without this node's knowledge",
	"proofs-over-limit": "the node [keeps them](../hunting/graphics-cards.md#disk-and-results)",
	"program-paused":
		"a `--program` [is paused after failures](../hunting/graphics-cards.md#failures); `reason` is the last one. While a card keeps failing, only failures 1, 2, 4, 8 and so on are logged",
	"processor-behind": "factoring or proof verification cannot keep up with a `program`; logged at most once a day",
	"log-withheld":
		"some kinds of line are limited to 100 a minute (400 for links and peers; [`gossip`](../running/monitoring.md#follow-a-prime) has its own limit)",
	"log-lost": "for a slow reader, the node buffers 8 MiB before dropping lines",
	"routines-chosen":
		"the `--respond` file defines routines. `send_pings_to_everyone` and `evict_stale_peers` say whether the routine in use comes from the `file` or the `node`, and `reason` explains why a routine in the file is not used",
	"respond-reloaded": "the `--respond` file, or one that it imports, was saved, and the node now uses its new version",
	gossip:
		"a [new PRIME](../running/monitoring.md#follow-a-prime): `forwarder` (null if this node created it) sent it with this `ttl`, and `sent_to` lists the recipients",
	summary:
		"the largest prime (`exponent`, `finder`), the first 16 `peers` of `peer_count`, and `pings_sent`, `pings_received`, `pongs_sent`, `pongs_received` and `duplicates` since startup. Logged at startup, after 15 s, and at doubling intervals of up to ten minutes",
	searching:
		"once a minute while a search is running; `percent` refers to the `stage`, and `seconds_to_go` to the whole test",
	"test-progress": "every ten minutes, for each test with at least ten minutes to go that `searching` does not show",
	"proof-planned": "a `power` of 0 means no proof",
	"peer-missed":
		"a configured peer cannot be reached, and `hint` explains `reason`; each cause is logged once until the peer is reached again",
	"prime-found":
		"this node found a prime that no peer had announced. If a larger prime is already known, `gap_below` is its exponent, as in `prime confirmed` and `gossip`",
	"prime-confirmed":
		"this node confirmed another node's prime by testing it or verifying its proof; `finder` is null if it does not know who found it",
	"finder-settled": "several nodes claim the same discovery; `originator` is credited from now on",
	"key-known": "enough of its results were confirmed",
	"checking-proof": "once a minute",
	"test-given-up":
		"another node has taken over the exponent (`why` is `leased`) or has resolved it; `done` is the fraction of the test that this node had completed",
	"waiting-to-exit": "after `leave` or with `--exit-when-done`; logged for each `reason` that lasts several seconds",
	"cpu-busy": "once per run; see [priority](../running/resources.md#priority)",
	"test-continued": "the test had been interrupted, for example by a pause",
	"member-named":
		"`key` has signed a name, and is now called `member`. Later lines have that name as `member` alongside `key`, and as `peer_name`, `originator_name` or `finder_name` alongside the node's id",
	"prime-proved":
		"the Lucas-Lehmer test is still to come ([what to do](../hunting/results.md#if-a-member-finds-a-prime))",
	"second-run-agrees": "follows `prime proved`",
	"range-settled":
		"the node has also done its final double checks. On a node without workers, `from` is at least 4,096",
	"residue-confirmed": "a test on this node produced the same residue as in an imported list (`gimps-node known`)",
	"results-republished": "after a fork, the node republished `results` from its previous `key`",
	kernels: "the squaring kernels in use, and why faster ones are not",
	"claim-dropped": "no longer written",
	"link-closed": "`still_linked`: only one of two links to the peer was closed",
};
