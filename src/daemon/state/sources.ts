// The parts of a running node from which its state is collected. daemon/create-node.ts builds them.
import type { Engine } from "../../engine/engine.ts";
import type { EngineAdapter } from "../compute/engine-adapter.ts";
import type { KnownLists } from "../compute/known-lists.ts";
import type { ProofFiles } from "../compute/proofs/proof-files.ts";
import type { SearchEngine } from "../compute/search-engine.ts";
import type { Core } from "../../search/core/core.ts";
import type { Input, Output } from "../../search/core/events.ts";
import type { Peer } from "../../peer/peer.ts";
import type { SystemClock } from "../../peer/system-clock.ts";
import type { EventRecorder } from "../logging/event-recorder.ts";
import type { NodeDatabase } from "../../storage/node-database.ts";
import type { ClubResults } from "../club/club-results.ts";
import type { OwnResults } from "./own-results.ts";
import type { Clones } from "../peers/clones.ts";
import type { Labels } from "../peers/labels.ts";
import type { UnstableLinks } from "../peers/unstable-links.ts";

export interface Sources extends Pick<Peer<Input, Output>, "driver" | "transport"> {
	readonly clock: SystemClock;
	readonly core: Core;
	readonly database: NodeDatabase;
	readonly recorder: EventRecorder;
	readonly labels: Labels;
	readonly clones: Clones;
	readonly unstableLinks: UnstableLinks;
	readonly engines: readonly Engine[];
	readonly tests: EngineAdapter;
	readonly proofs: ProofFiles;
	readonly lists: KnownLists;
	readonly programs: SearchEngine["programs"];
	readonly ownResults: OwnResults;
	readonly clubResults: ClubResults;
	readonly secondsPerTest: (exponent: number) => number;
	/** Returns the work done since the node started. */
	readonly workDone: () => { readonly tests: number; readonly squarings: number };
}
