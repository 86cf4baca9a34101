// The server underneath the routes: clients that pipeline requests, and ports with a second owner.
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { text as readAll } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { listen, text } from "../../src/http/http.ts";
import { withLocalhost } from "../../src/http/server-url.ts";
import { freePorts } from "../helpers/ports.ts";
import { until } from "../helpers/until.ts";

/** More than the system's buffers hold. */
const LARGE = Buffer.alloc(64e6);

async function start() {
	const [port, answered] = [await freePorts(), [] as string[]];
	const { url, close } = await listen({ host: "127.0.0.1", port }, async ({ path: [name = ""] }) => {
		answered.push(name);
		return name === "large" ? { headers: {}, body: LARGE } : text(`<${name}>`);
	});
	onTestFinished(close);
	const pipeline = (paths: readonly string[]): Socket => {
		const socket = connect(port, "127.0.0.1").on("error", () => {});
		onTestFinished(() => {
			socket.destroy();
		});
		const heads = paths.map((path) => `GET /${path} HTTP/1.1\r\nHost: localhost\r\n`);
		socket.write(`${heads.join("\r\n")}Connection: close\r\n\r\n`);
		return socket;
	};
	return { url, port, answered, pipeline };
}

test("clients that do not read get one answer each, and one that reads gets all in order", async () => {
	const { answered, pipeline } = await start();
	const idle = pipeline(Array<string>(1_400).fill("large"));
	await once(idle, "readable");
	expect(answered).toEqual(["large"]);

	const numbers = Array.from({ length: 1_400 }, (_, index) => String(index));
	const readNumbers = async () => (await readAll(pipeline(numbers)).catch(() => "")).match(/(?<=<)\d+/g);
	expect(await readNumbers(), "too many requests wait").toBeNull();

	idle.destroy();
	expect(await until("its requests no longer wait", readNumbers)).toEqual(numbers);
});

test("localhost is named only if no other program answers there", async ({ skip }) => {
	const { url, port } = await start();
	expect(await withLocalhost(url)).toBe(`http://localhost:${port}`);

	const other = createServer((socket) => socket.destroy()).listen(port, "::1");
	onTestFinished(() => {
		other.close();
	});
	await once(other, "listening").catch(() => skip("this machine has no IPv6"));
	expect(await withLocalhost(url)).toBe(url);
});
