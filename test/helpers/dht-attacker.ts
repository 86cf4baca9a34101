// An attacker in the DHT who knows a node's key and can send anything to it. Uses only the package
// hyperdht, no code of this project.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import type HyperDHT from "hyperdht";
import type { SecretStream } from "hyperdht";

export class DhtAttacker {
	readonly #dht: HyperDHT;
	readonly #streams: SecretStream[] = [];

	constructor(Dht: typeof HyperDHT, bootstrapPort: number) {
		this.#dht = new Dht({
			seed: randomBytes(32),
			host: "127.0.0.1",
			bootstrap: [{ host: "127.0.0.1", port: bootstrapPort }],
		});
	}

	/**
	 * Sends a text to the node with this key. Resolves with the answer when the node has
	 * disconnected.
	 */
	async send(text: string | Buffer, key: string): Promise<string> {
		const stream = this.#dht.connect(Buffer.from(key, "base64url"));
		this.#streams.push(stream);

		const received: Buffer[] = [];
		stream
			.on("error", () => {})
			.on("data", (chunk: Buffer) => {
				received.push(chunk);
			});

		const closed = new Promise((resolve) => stream.on("close", resolve));
		await once(stream, "open");
		stream.write(Buffer.from(text));

		// The node may reset the connection, which is not an error here.
		await closed;
		return Buffer.concat(received).toString("latin1");
	}

	/** Opens `count` streams to the node with this key, and sends nothing on them. */
	async openSilentStreams(count: number, key: string): Promise<void> {
		const opened = Array.from({ length: count }, async () => {
			const stream = this.#dht.connect(Buffer.from(key, "base64url"));
			this.#streams.push(stream);
			stream.on("error", () => {});
			await Promise.race([once(stream, "open"), new Promise((resolve) => stream.on("close", resolve))]);
		});
		await Promise.all(opened);
	}

	async close(): Promise<void> {
		for (const stream of this.#streams) stream.destroy();
		await this.#dht.destroy({ force: true });
	}
}
