// A proxy in front of the visitors' page that injects code into the worker that runs the tests, as
// anybody could with the browser's developer tools.
import { once } from "node:events";
import { createServer, request as httpRequest, type IncomingMessage, type RequestOptions } from "node:http";
import type { AddressInfo } from "node:net";

/**
 * Starts the proxy in front of the port `visitors`. `code` runs in the worker before the engine's
 * own code.
 */
export async function serveTampered(visitors: number, code: string) {
	const forwardOptions = ({ url, method, headers }: IncomingMessage): RequestOptions => {
		const host = `127.0.0.1:${visitors}`;
		const { "accept-encoding": _, ...others } = headers;
		return {
			port: visitors,
			host: "127.0.0.1",
			path: url,
			method,
			headers: { ...others, host, origin: `http://${host}` },
		};
	};
	const server = createServer((request, response) => {
		const forwarded = httpRequest(forwardOptions(request), (answer) => {
			const isEngine = /assets\/worker-[\w-]+\.js/.test(request.url ?? "");
			const { "content-length": _, ...headers } = answer.headers;
			response.writeHead(answer.statusCode ?? 500, headers);
			if (isEngine) response.write(code);
			answer.pipe(response);
		});
		// The cluster may not be listening yet.
		forwarded.on("error", () => response.destroy()).end();
	});
	server.on("upgrade", (request, socket) => {
		const forwarded = httpRequest(forwardOptions(request));
		forwarded.on("upgrade", ({ rawHeaders }, upgraded) => {
			const lines = rawHeaders.flatMap((name, index) => (index % 2 === 0 ? `${name}: ${rawHeaders[index + 1]}` : []));
			socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join("\r\n")}\r\n\r\n`);
			upgraded.pipe(socket).pipe(upgraded);
			for (const end of [socket, upgraded]) {
				end.on("error", () => {}).on("close", () => (socket.destroy(), upgraded.destroy()));
			}
		});
		forwarded.on("error", () => socket.destroy()).end();
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	return {
		url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
		close: () => server.close().closeAllConnections(),
	};
}
