// Connects to the first of several IP addresses that answers ("Happy Eyeballs", RFC 8305). Node's own autoSelectFamily
// aborts each attempt when it starts the next, so on a slow connection only the last address could ever succeed. Here
// the attempts overlap, and each gets the full timeout.
import { Socket, type SocketConstructorOpts } from "node:net";

/** The delay between two connection attempts, as RFC 8305 recommends. */
const ATTEMPT_DELAY_MS = 250;

interface ConnectOptions {
	readonly port: number;
	readonly timeoutMs: number;
	readonly signal: AbortSignal;
	readonly socketOptions: SocketConstructorOpts;
}

/**
 * Resolves with the first socket that connects. If all attempts fail, a refusal is the preferred error, because it
 * shows that the machine is reachable.
 */
export async function connectToAny(hosts: readonly string[], options: ConnectOptions): Promise<Socket> {
	const { port, timeoutMs, signal, socketOptions } = options;
	signal.throwIfAborted();

	const { promise, resolve, reject } = Promise.withResolvers<Socket>();
	const attempts = new Map<Socket, NodeJS.Timeout>();
	const errors: NodeJS.ErrnoException[] = [];
	const untried = [...hosts];

	const tryNext = (): void => {
		const host = untried.shift();
		if (host === undefined) return;

		const socket = new Socket(socketOptions);
		attempts.set(
			socket,
			setTimeout(() => socket.destroy(new Error("timeout")), timeoutMs),
		);
		socket.on("error", (error) => {
			if (errors.push(error) < hosts.length) return tryNext();
			reject(errors.find(({ code }) => code === "ECONNREFUSED") ?? errors[0]);
		});
		socket.connect({ host, port }, () =>
			isOwnPeer(socket) ? socket.destroy(new Error("ECONNREFUSED")) : resolve(socket),
		);
	};

	const pacer = setInterval(tryNext, ATTEMPT_DELAY_MS);
	signal.addEventListener("abort", () => reject(signal.reason));

	let winner: Socket | undefined;
	try {
		tryNext();
		return (winner = await promise);
	} finally {
		untried.length = 0;
		clearInterval(pacer);
		for (const [socket, timer] of attempts) {
			clearTimeout(timer);
			if (socket !== winner) socket.destroy();
		}
	}
}

/** Detects a TCP self-connection: if nobody listens on a local port, the system may pick it as the source port. */
function isOwnPeer({ localPort, remotePort, localAddress, remoteAddress }: Socket): boolean {
	return localPort === remotePort && localAddress === remoteAddress;
}
