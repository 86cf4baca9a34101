// Tells a club which proofs GIMPS has, so that every member may delete its copy. An upload from this node's folder
// becomes a U record in its journal. In a public network the records are neither written nor believed, because anybody
// could then have proofs deleted.
import { LARGEST_EXPONENT } from "../../exponents.ts";
import { MIN_SHARED_EXPONENT } from "../../limits.ts";
import { type Notice, uploadIn, uploadToWire } from "../../notices.ts";
import type { Journal } from "../events.ts";
import type { PartDependencies } from "../part-dependencies.ts";
import type { ProofFetcher } from "./proof-fetcher.ts";

interface Dependencies extends Pick<PartDependencies, "emit" | "journals" | "options"> {
	readonly fetcher: Pick<ProofFetcher, "stored">;
}

export class Uploads {
	readonly #dependencies: Dependencies;
	/** For each exponent, the journal with the latest U record that rests on the server's answer. */
	readonly #announcers = new Map<number, Journal>();
	/** The same for the U records of 2.0.0. */
	readonly #guessers = new Map<number, Journal>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	has(exponent: number): boolean {
		return isBelieved(this.#announcers.get(exponent));
	}

	/** Includes the records of 2.0.0, which may be false. They save a download, but must never release a file. */
	mayHave(exponent: number): boolean {
		return this.has(exponent) || isBelieved(this.#guessers.get(exponent));
	}

	onNotice({ key, record }: Notice): void {
		const { emit, fetcher, journals, options } = this.#dependencies;
		const upload = uploadIn(record);
		if (upload === undefined || options.isPrivate !== true || journals.table.get(key).trust === "rejected") return;

		const { exponent, isAnswered } = upload;
		(isAnswered ? this.#announcers : this.#guessers).set(exponent, journals.table.get(key));
		if ([...(fetcher.stored.promised?.values() ?? [])].includes(exponent)) emit({ type: "proof-uploaded" });
	}

	/**
	 * Publishes the new uploads from this node's folder. Call this when the stored files change, but only once the
	 * journals are loaded, or the records would be repeated at each start.
	 */
	publish(now: number): void {
		const { fetcher, journals, options } = this.#dependencies;
		if (options.isPrivate !== true) return;

		for (const exponent of fetcher.stored.uploaded ?? []) {
			// The exponent comes from a file. Peers would refuse a batch with an impossible one.
			if (this.has(exponent) || exponent < MIN_SHARED_EXPONENT || exponent > LARGEST_EXPONENT) continue;

			journals.writer.add(now, uploadToWire(exponent));
			this.#announcers.set(exponent, journals.table.own);
		}
	}
}

/** A record stops counting when its key is rejected. The uploader then publishes it again under its new key. */
function isBelieved(author: Journal | undefined): boolean {
	return author !== undefined && author.trust !== "rejected";
}
