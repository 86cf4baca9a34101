// Builds the components that observe a node's peers for `status` and the dashboard. They track display names (labels),
// machines that run with a copy of the same key (clones), connections that keep dropping, and whether the advertised
// address is usable.
import { isLoopback, parseAddress } from "../../common/address.ts";
import { fieldsOf } from "../../common/loose-json.ts";
import type { Core } from "../../search/core/core.ts";
import type { NodeDatabase } from "../../storage/node-database.ts";
import type { NodeConfig } from "../../options/options.ts";
import { AdvertisedAddress } from "./advertised-address.ts";
import { computerName, isBridgedContainer } from "./lan.ts";
import type { Emit, NodeEvents } from "../logging/events.ts";
import { NameExchange } from "./name-exchange.ts";
import { Clones } from "./clones.ts";
import type { Isolation } from "./isolation.ts";
import { Labels, type Self } from "./labels.ts";
import { UnstableLinks } from "./unstable-links.ts";

interface Dependencies {
	readonly self: Self;
	readonly core: Core;
	readonly database: NodeDatabase;
	readonly isolation: Isolation;
	readonly emit: Emit;
	readonly now: () => number;
}

export interface PeerObservers {
	readonly labels: Labels;
	readonly advertised: AdvertisedAddress;
	readonly clones: Clones;
	readonly unstableLinks: UnstableLinks;
	readonly nameExchange: NameExchange;
	/** Emits an event, after the observers have seen it. */
	readonly observeAndEmit: Emit;
}

export function createObservers(config: NodeConfig, dependencies: Dependencies): PeerObservers {
	const { self, core, database, isolation, emit, now } = dependencies;
	const signedNameOf = (key: string): string => database.summaries.get(key)?.name ?? "";
	const labels = new Labels(self, { keyOf: (id) => core.peerKeys.get(id), signedNameOf });
	if (config.lan) {
		const name = config.name ?? computerName();
		if (name !== undefined) labels.setLanName(self.id, name);
		if (config.advertise !== null) labels.setAddress(self.id, config.advertise);
	}

	for (const { finder, message } of database.restored.primes) {
		const address = fieldsOf(message)["msg_originator_addr"];
		if (finder !== self.id && typeof address === "string") labels.setAddress(finder, address);
	}

	const clones = new Clones(self.id, now, (peer, hint) => emit("clone-found", { peer, hint }));
	const advertised = new AdvertisedAddress(config, {
		isBridged: isBridgedContainer(),
		onProblem: (hint) => emit("address-unusable", { hint }),
	});
	const unstableLinks = new UnstableLinks();
	const observeAndEmit: Emit = (name, fields) => {
		if (name === "link-opened") {
			const { peer, address } = fields as NodeEvents["link-opened"];
			// No network can break a link within this machine. It ends because its user stops, resets or cuts off a node.
			if (!isLoopback(parseAddress(address)?.host ?? "")) unstableLinks.onOpened(now(), peer);
		}
		if (name === "link-closed") {
			const { peer, reason, still_linked: isStillLinked } = fields as NodeEvents["link-closed"];
			if (isStillLinked !== true) unstableLinks.onClosed(now(), peer, reason);
		}
		if (name === "address-changed") {
			const { address } = fields as NodeEvents["address-changed"];
			advertised.onChanged(address);
			if (config.lan) labels.setAddress(self.id, address);
		}
		isolation.observe(name, fields);
		emit(name, fields);
	};

	const nameExchange = new NameExchange({ id: self.id, usesLan: config.lan, labels, clones, advertised });
	return { labels, advertised, clones, unstableLinks, nameExchange, observeAndEmit };
}
