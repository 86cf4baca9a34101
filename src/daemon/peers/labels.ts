// Collects what this node knows about the names and addresses of others, so that the log, `status` and the dashboard
// all use the same label, such as "5001 Cole", for a node. Labels are only displayed: no decision may depend on them.
//
// A label uses the name that the node has signed and published. Failing that, it uses an "alias", such as the node's
// host name or address.
import { formatAddress, isLoopback, isName, parseAddress } from "../../common/address.ts";
import type { LinkInfo } from "../../common/connection.ts";
import { dropOldest } from "../../common/drop-oldest.ts";
import {
	imitatesLabel,
	MAX_READABLE_ID,
	memberLabel,
	memberNames,
	nodeLabel,
	skeleton,
} from "../../common/member-names.ts";
import { idOfKey } from "../../protocol/links/key-proof.ts";

const MAX_NODES = 1_024;
/** An address with the default port is shown without it. */
const DEFAULT_PORT = 5_001;

interface KnownNode {
	key?: string;
	/** The name that the node has announced on the LAN, and a normalized form for detecting look-alike names. */
	lanName?: { readonly text: string; readonly skeleton: string };
	/** The host name by which this node dialled the other node. */
	dialledName?: string;
	visitorName?: string;
	address?: string;
}

interface Dependencies {
	/** The key that the node with this id has proved, or has signed a PRIME with. */
	readonly keyOf: (id: number) => string | undefined;
	/** The name in the key's journal; empty if there is none. */
	readonly signedNameOf: (key: string) => string;
}

export interface Self {
	readonly id: number;
	readonly name: string;
	/** The public key. */
	readonly key: string;
}

/** A member of the shared search. Its node id may be unknown. */
export type Member = Omit<Self, "id"> & { readonly id: number | null };

export class Labels {
	readonly #dependencies: Dependencies;
	readonly #self: Self;
	readonly #derivedId: number;
	readonly #own: KnownNode;
	readonly #others = new Map<number, KnownNode>();
	#members: readonly Member[];
	#cachedIndex: ReturnType<typeof indexOf> | undefined;

	constructor(self: Self, dependencies: Dependencies) {
		this.#self = self;
		this.#derivedId = idOfKey(self.key);
		this.#own = { key: self.key };
		this.#members = [self];
		this.#dependencies = dependencies;
	}

	/** Whether this is the id derived from our own key, which this node used in any earlier run with --lan or --join. */
	isFormerId(id: number): boolean {
		return id !== this.#self.id && id === this.#derivedId;
	}

	ofId(id: number): string {
		if (this.isFormerId(id)) return this.ofId(this.#self.id);
		const key = this.#keyOf(id);
		const alias = this.aliasOf(id, key);
		return key === undefined ? nodeLabel(id, alias ?? "") : memberLabel(key, id, this.#index.nameOf(key), alias);
	}

	ofKey(key: string): string {
		const id = this.#index.ids.get(key) ?? this.idOf(key) ?? null;
		return memberLabel(key, id, this.#index.nameOf(key), this.aliasOf(id, key));
	}

	/** Returns the node id derived from `key`; undefined unless a node with that id has been seen. */
	idOf(key: string): number | undefined {
		const id = idOfKey(key);
		return this.#others.has(id) ? id : undefined;
	}

	/**
	 * Returns a fallback name for a node that has not published one: its name on the LAN or, if its id is too long to
	 * read, its address.
	 */
	aliasOf(id: number | null, key: string | undefined): string | undefined {
		const isSigned = key !== undefined && this.#index.namedKeys.has(key) && this.#dependencies.signedNameOf(key) !== "";
		if (id === null || isSigned) return undefined;

		const node = this.#find(id) ?? {};
		const { lanName, dialledName, visitorName, address } = node;
		if (lanName === undefined) return visitorName ?? (id > MAX_READABLE_ID ? (dialledName ?? address) : undefined);

		// Equal names conflict only at different addresses, because a machine that replaces its key reappears with the same
		// name and address.
		const isNamesake = (other: KnownNode): boolean =>
			other.lanName?.skeleton === lanName.skeleton && other.address !== address;
		const isAmbiguous = isNamesake(this.#own) || this.#others.values().some(isNamesake) || imitatesLabel(lanName.text);
		return isAmbiguous && id > MAX_READABLE_ID ? `${lanName.text} (${address ?? "this machine"})` : lanName.text;
	}

	lanNameOf(id: number): string | undefined {
		return this.#find(id)?.lanName?.text;
	}

	setLanName(id: number, text: string): void {
		if (text !== this.lanNameOf(id)) this.#findOrAdd(id).lanName = { text, skeleton: skeleton(text) };
	}

	/** Records a node's advertised HOST:PORT. An address forwarded by a third node does not replace a known one. */
	setAddress(id: number, advertised: string, isForwarded = false): void {
		if (isForwarded && this.#find(id)?.address !== undefined) return;
		const address = parseAddress(advertised);
		if (address === undefined || isLoopback(address.host)) return;
		this.#findOrAdd(id).address = address.port === DEFAULT_PORT ? address.host : formatAddress(address);
	}

	/** Records a node's name and address from its link, once the link's first message has identified it. */
	setLink(id: number, { address, host, loopback, name, isVisitor, swarmKey }: LinkInfo): void {
		const node = this.#findOrAdd(id);
		if (name !== undefined) node.visitorName = name;
		if (loopback || isVisitor === true || swarmKey !== undefined) return;

		node.address ??= host;
		const dialled = parseAddress(address);
		if (dialled !== undefined && isName(dialled.host)) {
			node.dialledName = dialled.port === DEFAULT_PORT ? dialled.host : address;
		}
	}

	/** Sets the members of the shared search, including this node. */
	setMembers(members: readonly Member[]): void {
		this.#members = members;
		this.#cachedIndex = undefined;
	}

	get #index() {
		return (this.#cachedIndex ??= indexOf(this.#members));
	}

	/** Looks up a node's public key, and caches it because the core forgets it before an eviction is logged. */
	#keyOf(id: number): string | undefined {
		const key = id === this.#self.id ? undefined : this.#dependencies.keyOf(id);
		if (key !== undefined) this.#findOrAdd(id).key = key;
		return this.#find(id)?.key ?? this.#index.keys.get(id);
	}

	#find(id: number): KnownNode | undefined {
		return id === this.#self.id ? this.#own : this.#others.get(id);
	}

	#findOrAdd(id: number): KnownNode {
		if (this.#find(id) === undefined) dropOldest(this.#others.set(id, {}), MAX_NODES);
		return this.#find(id)!;
	}
}

function indexOf(members: readonly Member[]) {
	const named = members.filter(({ name }) => name !== "");
	return {
		nameOf: memberNames(named),
		namedKeys: new Set(named.map(({ key }) => key)),
		ids: new Map(members.map(({ key, id }) => [key, id])),
		keys: new Map(members.map(({ key, id }) => [id ?? idOfKey(key), key])),
	};
}
