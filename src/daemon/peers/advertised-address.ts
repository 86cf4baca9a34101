// Notices that the address which this node advertises is useless to other machines, as behind Docker's default bridge.
// Such a node reaches its seed, so nothing seems wrong until the seed stops. There are two signs:
// - A connected peer advertises the same address.
// - The address was detected in a container, and a peer is outside the container's subnet.
import { isLoopback, parseAddress } from "../../common/address.ts";
import type { LinkInfo } from "../../common/connection.ts";
import type { NodeConfig } from "../../options/options.ts";
import { isInOwnSubnet, isOnLan } from "../../platform/own-addresses.ts";

interface Dependencies {
	/** Whether this process runs in a container that has a private network of its own. */
	readonly isBridged: boolean;
	/** Called when the problem is first noticed. */
	readonly onProblem: (hint: string) => void;
}

export class AdvertisedAddress {
	readonly #config: Pick<NodeConfig, "lan" | "followsOwnAddress">;
	readonly #dependencies: Dependencies;
	#address: string | null;
	/** The links whose peers advertise this node's address. */
	readonly #rivals = new Set<number>();
	#hasOutsidePeer = false;
	#hasReported = false;

	constructor(config: Pick<NodeConfig, "lan" | "followsOwnAddress" | "advertise">, dependencies: Dependencies) {
		this.#config = config;
		this.#dependencies = dependencies;
		this.#address = config.advertise;
	}

	/** The problem with its remedy; undefined if there is none. */
	get problem(): string | undefined {
		const remedy = "pass --advertise HOST:PORT with this machine's name or address on the network";
		if (this.#hasOutsidePeer) return `it advertises ${this.#address}, which is internal to its container; ${remedy}`;

		return this.#rivals.size > 0 ? `a peer advertises the same address, ${this.#address}; ${remedy}` : undefined;
	}

	isOwn(address: string): boolean {
		return address === this.#address;
	}

	onChanged(address: string): void {
		this.#address = address;
		this.#rivals.clear();
	}

	/** Takes the address that the peer on this link advertises for itself. */
	onPeerAddress({ link, host, loopback, isVisitor, swarmKey }: LinkInfo, advertised: string): void {
		const isTcp = swarmKey === undefined && isVisitor !== true;
		// Across the internet, most addresses are private, and nobody expects them to work.
		const isNeighbour = isTcp && !loopback && (this.#config.lan || isOnLan(host));
		const ownHost = parseAddress(this.#address ?? "")?.host;
		if (!isNeighbour || ownHost === undefined || isLoopback(ownHost)) return;

		if (this.isOwn(advertised)) this.#rivals.add(link);
		else this.#rivals.delete(link);

		const isInternal = this.#dependencies.isBridged && this.#config.followsOwnAddress === true;
		this.#hasOutsidePeer ||= isInternal && !isInOwnSubnet(host);

		if (this.problem === undefined || this.#hasReported) return;
		this.#hasReported = true;
		this.#dependencies.onProblem(this.problem);
	}

	onClosed(link: number): void {
		this.#rivals.delete(link);
	}
}
