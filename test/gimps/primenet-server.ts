// A fake of PrimeNet, GIMPS's server, for AutoPrimeNet to talk to on this machine. It hands out the
// given work, and records all requests.
import { createHash } from "node:crypto";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { delimiter } from "node:path";

/** The variable AUTOPRIMENET names the real autoprimenet.py, or several versions, separated as in PATH. */
export const REAL_CLIENTS = (process.env["AUTOPRIMENET"] ?? "").split(delimiter).filter(Boolean);

/**
 * Returns a script that runs an unchanged AutoPrimeNet. All its requests go to the fake server, and
 * no connection leaves this machine.
 */
export const redirectingScript = (file: string, url: string): string => `
import re, runpy, socket, requests
send = requests.Session.send
def send_to_test(session, request, **named):
    request.url = re.sub("^https?://[^/]+/", ${JSON.stringify(url)}, request.url)
    return send(session, request, **named)
requests.Session.send = send_to_test
look_up = socket.getaddrinfo
def look_up_here(host, *more, **named):
    if host not in ("127.0.0.1", "::1", "localhost"):
        raise OSError("this test looks up no other machine: " + str(host))
    return look_up(host, *more, **named)
socket.getaddrinfo = look_up_here
runpy.run_path(${JSON.stringify(file)}, run_name="__main__")
`;

export type Fields = Readonly<Record<string, string | number>>;

export interface FakeServer {
	readonly url: string;
	/**
	 * The parameters of all requests in order. Parameter t is the kind: uc (update computer), po
	 * (program options), ga (get assignment), ra (register assignment), ap (progress), ar (result) or
	 * au (unreserve).
	 */
	readonly calls: readonly Record<string, string>[];
	/** The largest number of assignments that were handed out and still open at the same time. */
	readonly mostHeld: number;
	/** Uploaded proofs by their MD5. */
	readonly proofs: ReadonlyMap<string, Buffer>;
	close(): Promise<void>;
}

export interface FakeServerOptions {
	/** Assignments to hand out, in this order. */
	readonly work: Fields[];
	readonly certificates: Fields[];
	/** Returns the start value of the certificate with this id. */
	readonly startValue: (id: string) => Buffer;
	/**
	 * The error number with which to answer a request, or "lost" to close the connection without an
	 * answer.
	 */
	readonly fault?: (call: Readonly<Record<string, string>>) => number | "lost" | undefined;
}

export async function startFakeServer({
	work,
	certificates,
	startValue,
	fault = () => undefined,
}: FakeServerOptions): Promise<FakeServer> {
	const calls: Record<string, string>[] = [];
	const proofs = new Map<string, Buffer>();
	const held = new Set<unknown>();
	let mostHeld = 0;
	const uploads = new Map<string, Buffer>();

	const answer = (call: Record<string, string>): Fields | number => {
		switch (call["t"]) {
			case "uc":
				return { g: call["g"] ?? "", u: call["u"] ?? "", un: call["u"] ?? "", cn: call["cn"] ?? "", od: 0 };
			case "po":
				return { od: 0 };
			case "ga":
				return (call["cert"] === undefined ? work : certificates).shift() ?? 40;
			case "ra":
				return { k: createHash("md5").update(JSON.stringify(call)).digest("hex").toUpperCase() };
			default:
				return {};
		}
	};
	const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
		const url = new URL(request.url ?? "", "http://here");
		const call = Object.fromEntries(url.searchParams);
		const chunks: Buffer[] = [];
		for await (const chunk of request) chunks.push(chunk as Buffer);
		const body = Buffer.concat(chunks);

		if (url.pathname === "/proof_get_data/") {
			const value = startValue(call["aid"] ?? "");
			response.end(Buffer.concat([Buffer.from(createHash("md5").update(value).digest("hex")), value]));
			return;
		}

		if (url.pathname === "/proof_upload/" && request.method === "GET") {
			uploads.set(call["FileMD5"] ?? "", Buffer.alloc(Number(call["FileSize"])));
			const need = { 0: Number(call["FileSize"]) - 1 };
			response.end(JSON.stringify({ URLToUse: `http://${request.headers.host}/proof_upload/`, need }));
			return;
		}

		if (url.pathname === "/proof_upload/") {
			const [name, size] = [call["FileMD5"] ?? "", Number(call["DataSize"])];
			// The form has one part, whose content begins after its headers.
			const start = body.indexOf("\r\n\r\n") + 4;
			const file = uploads.get(name) ?? Buffer.alloc(0);
			body.copy(file, Number(call["DataOffset"]), start, start + size);

			const isComplete = createHash("md5").update(file).digest("hex") === name;
			if (isComplete) proofs.set(name, file);
			response.end(JSON.stringify(isComplete ? { FileUploaded: true } : { error_status: 400 }));
			return;
		}

		if (url.pathname !== "/v5server/") {
			response.writeHead(404).end();
			return;
		}

		const injected = fault(call);
		calls.push({ ...call, ...(injected === undefined ? {} : { fault: String(injected) }) });

		if (injected === "lost") {
			request.socket.destroy();
			return;
		}

		const reply = injected ?? answer(call);
		const [code, fields] = typeof reply === "number" ? [reply, {}] : [0, reply];
		if (call["t"] === "ga" && typeof reply !== "number") mostHeld = Math.max(mostHeld, held.add(reply["k"]).size);

		const closes = call["t"] === "au" || (call["t"] === "ar" && call["d"] === "1");
		if ((code === 0 && closes) || code === 43 || code === 47) held.delete(call["k"]);

		const lines = [
			`pnErrorResult=${code}`,
			`pnErrorDetail=${code > 0 ? "as it was asked for" : call["t"] === "ar" ? "CPU credit is 1.0000 GHz-days." : "SUCCESS"}`,
		];

		response.setHeader("content-type", "text/plain; charset=utf-8");
		response.end(
			[...lines, ...Object.entries(fields).map(([name, value]) => `${name}=${value}`), "==END==", ""].join("\n"),
		);
	};
	const server = createServer((request, response) => void serve(request, response));
	await new Promise<void>((resolve) => {
		server.listen(0, "127.0.0.1", resolve);
	});
	const { port } = server.address() as AddressInfo;
	return {
		url: `http://127.0.0.1:${port}/`,
		calls,
		proofs,
		get mostHeld() {
			return mostHeld;
		},
		close: async () => {
			server.closeAllConnections();
			await new Promise((resolve) => {
				server.close(resolve);
			});
		},
	};
}
