// A fake of PrimeNet, GIMPS's server, for AutoPrimeNet to talk to on this machine. It hands out the
// given work, and records all requests. As the sources of its clients say, it answers a repeated result with error 40,
// a proof whose result it lacks with 401, and a repeated proof with 409.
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

/** A stand-in for AutoPrimeNet's uploads, with the same requests, lists and error messages. */
export const uploaderScript = (url: string): string => `
import glob, hashlib, json, logging, os, sys
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener
def ask(path, data=None, **fields):
    try: return build_opener(ProxyHandler({})).open("${url}" + path + "/?" + urlencode(fields), data).read().decode()
    except OSError: return ""
os.chdir(sys.argv[sys.argv.index("--workdir") + 1])
if "--timeout" not in sys.argv: sys.stdin.read()
with open("results_sent.txt", "a") as sent:
    for line in [each for each in open("results.json.txt") if each not in open("results_sent.txt").readlines()]:
        result = json.loads(line)
        text = ask("v5server", t="ar", n=result["exponent"], r=result["worktype"], rd=result.get("res64"), m=line)
        answer = dict(row.partition("=")[::2] for row in text.splitlines())
        if answer.get("pnErrorResult", "0") != "0":
            logging.error("PrimeNet error %s: Refused", answer["pnErrorResult"])
            logging.error(answer["pnErrorDetail"])
        if answer: sent.write(line)
for path in filter(os.path.isfile, sorted(glob.glob("proof/*.proof"))):
    data = open(path, "rb").read()
    md5, exponent = hashlib.md5(data).hexdigest(), os.path.basename(path).split("-")[0]
    answer = json.loads(ask("proof_upload", Exponent=exponent, FileMD5=md5, FileSize=len(data)) or "{}")
    if "need" in answer:
        answer = json.loads(ask("proof_upload", b"\\r\\n\\r\\n" + data, FileMD5=md5, DataOffset=0, DataSize=len(data)) or "{}")
    status = answer.get("error_status")
    if status:
        logging.error("Proof %r already uploaded" if status == 409 else "Unexpected error during %r upload", path)
        logging.error("%s", answer)
    if "FileUploaded" in answer or status == 409: os.remove(path)
`;

/** An error number with which to answer, or the loss of the request ("lost") or of its answer. */
export type Fault = number | "lost" | "answer lost" | undefined;
type Call = Readonly<Record<string, string>>;

export type Fields = Readonly<Record<string, string | number>>;

export interface FakeServer {
	readonly url: string;
	/**
	 * The parameters of all requests in order. Parameter t is the kind: uc (update computer), po
	 * (program options), ga (get assignment), ra (register assignment), ap (progress), ar (result) or
	 * au (unreserve).
	 */
	readonly calls: readonly Record<string, string>[];
	/** The bodies of posts that were meant for somebody else. */
	readonly strayPosts: readonly string[];
	/** The largest number of assignments that were handed out and still open at the same time. */
	readonly mostHeld: number;
	/** The exponents of the accepted results. */
	readonly exponents: ReadonlySet<number>;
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
	readonly fault?: (call: Call) => Fault;
	/** The same for the offer of a proof, which has the parameter Exponent, and for its data. */
	readonly proofFault?: (call: Call) => Fault;
}

export async function startFakeServer({
	work,
	certificates,
	startValue,
	fault = () => undefined,
	proofFault = () => undefined,
}: FakeServerOptions): Promise<FakeServer> {
	const calls: Record<string, string>[] = [];
	const strayPosts: string[] = [];
	const proofs = new Map<string, Buffer>();
	const results = new Set<string>();
	const exponents = new Set<number>();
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
			case "ar": {
				const result = ["n", "r", "rd", "f", "sc", "sf", "B1", "s3", "nkf"].map((name) => call[name]).join();
				if (results.has(result)) return 40;

				results.add(result);
				exponents.add(Number(call["n"]));
				return {};
			}
			default:
				return {};
		}
	};
	const answerOffer = ({ Exponent, FileMD5 = "", FileSize }: Call, host = ""): object => {
		if (!exponents.has(Number(Exponent))) return { error_status: 401 };
		if (proofs.has(FileMD5)) return { error_status: 409 };

		uploads.set(FileMD5, Buffer.alloc(Number(FileSize)));
		return { URLToUse: `http://${host}/proof_upload/`, need: { 0: Number(FileSize) - 1 } };
	};
	const answerData = ({ FileMD5 = "", DataOffset, DataSize }: Call, body: Buffer): object => {
		// The form has one part, whose content begins after its headers.
		const start = body.indexOf("\r\n\r\n") + 4;
		const file = uploads.get(FileMD5) ?? Buffer.alloc(0);
		body.copy(file, Number(DataOffset), start, start + Number(DataSize));
		if (createHash("md5").update(file).digest("hex") !== FileMD5) return { error_status: 400 };

		proofs.set(FileMD5, file);
		return { FileUploaded: true };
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

		if (url.pathname === "/proof_upload/") {
			const injected = proofFault(call);
			if (typeof injected === "number") {
				response.end(JSON.stringify({ error_status: injected }));
			} else if (injected === "lost") {
				request.socket.destroy();
			} else {
				const reply = request.method === "GET" ? answerOffer(call, request.headers.host) : answerData(call, body);
				if (injected === "answer lost") request.socket.destroy();
				else response.end(JSON.stringify(reply));
			}
			return;
		}

		if (url.pathname !== "/v5server/") {
			if (request.method === "POST") strayPosts.push(body.toString());
			response.writeHead(404).end();
			return;
		}

		const injected = fault(call);
		calls.push({ ...call, ...(injected === undefined ? {} : { fault: String(injected) }) });

		if (injected === "lost") {
			request.socket.destroy();
			return;
		}

		const reply = typeof injected === "number" ? injected : answer(call);
		const [code, fields] = typeof reply === "number" ? [reply, {}] : [0, reply];
		if (call["t"] === "ga" && typeof reply !== "number") mostHeld = Math.max(mostHeld, held.add(reply["k"]).size);

		const closes = call["t"] === "au" || (call["t"] === "ar" && call["d"] === "1");
		if ((code === 0 && closes) || code === 43 || code === 47) held.delete(call["k"]);

		if (injected === "answer lost") {
			request.socket.destroy();
			return;
		}

		const isRepeated = call["t"] === "ar" && injected === undefined;
		const refusal = isRepeated ? "This computer has already sent in this result" : "as it was asked for";
		const lines = [
			`pnErrorResult=${code}`,
			`pnErrorDetail=${code > 0 ? refusal : call["t"] === "ar" ? "CPU credit is 1.0000 GHz-days." : "SUCCESS"}`,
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
		strayPosts,
		exponents,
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
