// Attacks on real nodes in a virtual network of the test: their effects are limited, also for
// honest peers.
import { describe, expect, test, type TestContext } from "vitest";
import { AttackLab, PORT } from "../../helpers/attack-lab.ts";
import { EXPENSIVE_EXPONENTS, measureUnderFlood } from "../../helpers/flood.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { labSkipReason } from "../../helpers/network-lab.ts";
import { until } from "../../helpers/until.ts";
import { skipFor } from "../../helpers/skip.ts";

const skipReason = labSkipReason();

/** Opens a network that ends with the test. */
async function openLab({ onTestFinished }: TestContext, hosts: readonly string[]): Promise<AttackLab> {
	const bed = new TestBed();
	onTestFinished(() => bed.close());
	const lab = await AttackLab.open(bed, hosts);
	onTestFinished(() => lab.close());
	return lab;
}

/** Opens as many links as it can from all its addresses, each with the PINGs of a normal node. */
const crowd = (target: string, addresses: readonly string[]): string => `
let id = 50000, opened = 0;
const open = (localAddress) => {
	const own = id++;
	const socket = net.connect({ host: "${target}", port: ${PORT}, localAddress }, () => { opened++; socket.write(message("PING", own)); });
	const timer = setInterval(() => socket.write(message("PING", own)), 500);
	socket.on("error", () => {}).on("close", () => { clearInterval(timer); setTimeout(open, 300, localAddress); }).resume();
};
for (const address of ${JSON.stringify(addresses)}) for (let count = 0; count < 8; count++) open(address);
setInterval(() => report({ opened }), 100);`;

/**
 * Connects `times` times in a row, sends its first message after a delay, and reports each time
 * whether it was answered.
 */
const visitor = (target: string, times: number, afterMs = 0): string => `
const visit = (left) => {
	if (left === 0) return;
	const socket = net.connect({ host: "${target}", port: ${PORT} }, () => setTimeout(() => socket.write(message("PING", 6001)), ${afterMs}));
	let welcome = false;
	socket.on("data", (data) => { welcome = data.includes("PONG"); if (welcome) socket.destroy(); }).on("error", () => {}).on("close", () => { report({ welcome }); setTimeout(visit, 250, left - 1); });
};
visit(${times});`;

/** Announces a node at each of these addresses. */
const announcer = (target: string, addresses: readonly string[]): string => `
const socket = net.connect({ host: "${target}", port: ${PORT} }, () => {
	socket.write(message("PING", 6002));
	for (const [index, address] of ${JSON.stringify(addresses)}.entries())
		socket.write(message("PRIME", 6002, { msg_originator: 7000 + index, data: 2, msg_originator_addr: address }));
	setInterval(() => socket.write(message("PING", 6002)), 500);
});
socket.on("error", () => {}).resume();`;

/** A web server that reports its requests. */
const webServer = (host: string, port: number): string => `
net.createServer((socket) => {
	report({ visited: true });
	socket.on("error", () => {}).on("data", () => socket.write("HTTP/1.1 400 Bad Request\\r\\n\\r\\nno\\n")).on("end", () => socket.end()).on("close", () => report({ closed: true }));
}).listen(${port}, "${host}");`;

/**
 * Five links that each announce 80 primes per second with other originators, which is below the
 * limit. All numbers are composite, and expensive to test.
 */
const falseClaims = (target: string, firstId: number, exponents: readonly number[]): string => `
let sent = 0;
for (let link = 0; link < 5; link++) {
	const id = ${firstId} + link;
	const socket = net.connect({ host: "${target}", port: ${PORT} }, () => {
		socket.write(message("PING", id));
		setInterval(() => socket.write(message("PING", id)), 2000);
		setInterval(() => {
			for (let one = 0; one < 8; one++) {
				const data = ${JSON.stringify(exponents)}[sent++ % ${exponents.length}];
				socket.write(message("PRIME", id, { msg_originator: 60000 + sent, ttl: 2, data }));
			}
		}, 100);
	});
	socket.on("error", () => {}).on("close", () => report({ closed: true })).resume();
}
setInterval(() => report({ sent }), 500);`;

/** An honest node that has found a prime. */
const finder = (target: string, exponent: number): string => `
const socket = net.connect({ host: "${target}", port: ${PORT} }, () => {
	socket.write(message("PING", 6003));
	setInterval(() => socket.write(message("PING", 6003)), 2000);
	setTimeout(() => socket.write(message("PRIME", 6003, { ttl: 2, data: ${exponent} })), 1000);
});
socket.on("error", () => {}).on("close", () => report({ closed: true })).resume();`;

/** A node that is disconnected three times for garbage, and then 100 correct ones at once, from the same address. */
const classroom = (target: string): string => `
const join = (id) => {
	const socket = net.connect({ host: "${target}", port: ${PORT} }, () => socket.write(message("PING", id)));
	return socket.on("error", () => {}).resume();
};
const offend = (left) => {
	if (left > 0) {
		const socket = join(6000).once("data", () => socket.write("oops\\n".repeat(6))).on("close", () => offend(left - 1));
		return;
	}
	for (let id = 6001; id <= 6100; id++) {
		const socket = join(id).once("data", (data) => report({ welcome: data.includes("PONG") })).on("close", () => report({ welcome: false }));
		setInterval(() => socket.write(message("PING", id)), 500);
	}
};
offend(3);`;

/** `npm run benchmark -- flood` measures the delays under all kinds. test/net/fairness limits them in virtual time. */
const FLOODS = ["PING", "junk", "HAVE"] as const;
/** The goal is 200 MB. */
const MAX_MEMORY_BYTES = 230e6;

describe("an attack", skipFor(skipReason), () => {
	test.concurrent("by one network that takes all links does not keep others out", async (context) => {
		const lab = await openLab(context, ["node", "crowd", "visitor"]);
		const node = await lab.node("node");
		const many = lab.program("crowd", crowd("10.77.0.1", lab.addresses("crowd", 20)));
		await many.until("the attacker has opened many connections", () => Number(many.reports.at(-1)?.["opened"]) > 100);

		const visits = lab.program("visitor", visitor("10.77.0.1", 20));
		await visits.until("the peer has made all its connections", () => visits.reports.length === 20);
		expect(visits.reports.filter(({ welcome }) => welcome === true)).toHaveLength(20);
		expect(node.log.filter(({ level }) => level === "error")).toEqual([]);
	});

	test.concurrent("by one faulty node behind a private gateway locks out none of the others", async (context) => {
		const lab = await openLab(context, ["node", "gateway"]);
		const node = await lab.node("node", ["--stale-after", "60"]);
		const nodes = lab.program("gateway", classroom("10.77.0.1"));
		await nodes.until("all nodes have an answer", () => nodes.reports.length >= 100);
		expect(nodes.reports).toEqual(Array.from({ length: 100 }, () => ({ welcome: true })));
		await node.logged("link closed", { peer: 6000, reason: "too many faults" });
	});

	test.concurrent("by an endless stream of connections does not keep out a peer whose first message is late", async (context) => {
		const lab = await openLab(context, ["node", "crowd", "visitor"]);
		await lab.node("node");

		const many = lab.program("crowd", crowd("10.77.0.1", lab.addresses("crowd", 60)));
		await many.until("the attacker has opened many connections", () => Number(many.reports.at(-1)?.["opened"]) > 200);

		const visits = lab.program("visitor", visitor("10.77.0.1", 10, 1_000));
		await visits.until("the peer has made all its connections", () => visits.reports.length === 10);
		expect(visits.reports.filter(({ welcome }) => welcome === true)).toHaveLength(10);
	});

	test.concurrent("by false claims through honest nodes does not make these ban each other, and does not hide real primes", async (context) => {
		const lab = await openLab(context, ["a", "b", "x", "y", "finder"]);
		const options = [
			"--workers",
			"1",
			"--search",
			"alone",
			"--generate-every",
			"3600",
			"--stale-after",
			"10",
			"--ping-every",
			"2",
		];
		const nodes = [
			await lab.node("a", options),
			await lab.node("b", [...options, "--id", "5002", "--peers", `10.77.0.1:${PORT}`]),
		];

		const attackers = [
			lab.program("x", falseClaims("10.77.0.1", 50_000, EXPENSIVE_EXPONENTS)),
			lab.program("y", falseClaims("10.77.0.2", 51_000, EXPENSIVE_EXPONENTS)),
		];
		for (const attacker of attackers) {
			await attacker.until("it has sent many claims", () => Number(attacker.reports.at(-1)?.["sent"]) > 2_000);
		}

		const found = lab.program("finder", finder("10.77.0.1", 4_423));
		for (const host of ["a", "b"]) {
			await until("the real prime is accepted", async () => (await lab.state(host)).biggest_prime === 4_423);
		}

		expect(Object.keys((await lab.state("a")).peers)).toEqual(expect.arrayContaining(["5002", "6003"]));
		expect(Object.keys((await lab.state("b")).peers)).toContain("5001");
		for (const node of nodes) {
			expect(node.log.filter(({ msg }) => msg === "banned" || msg === "protocol violation")).toEqual([]);
		}
		expect([...attackers, found].flatMap(({ reports }) => reports.filter(({ closed }) => closed === true))).toEqual([]);
	});

	// This test runs alone, and so keeps the concurrent attacks above apart from the floods, which would starve them.
	test("by announced addresses does not make a node connect to its own services, and does not penalise the named nodes", async (context) => {
		const lab = await openLab(context, ["node", "attacker", "web"]);
		lab.name("elsewhere.example", "127.0.0.1");
		lab.name("link-local.example", "169.254.7.7");

		const node = await lab.node("node", ["--log-level", "debug"]);
		const own = lab.program("node", webServer("127.0.0.1", 7_000));
		const web = lab.program("web", webServer("0.0.0.0", 8_000));
		const announced = [
			"elsewhere.example:7000",
			"127.0.0.1:7000",
			"link-local.example:80",
			"169.254.7.7:80",
			"[64:ff9b::a9fe:707]:80",
			"web:8000",
		];
		const attacker = lab.program("attacker", announcer("10.77.0.1", announced));

		// The last announced address is allowed. When the node connects to it, it has processed all
		// others.
		await web.until("the web server is visited", () => web.reports.length > 0);
		await node.logged("dial failed", { reason: "EFORBIDDEN" });
		expect(own.reports).toEqual([]);
		expect(
			node.log.filter(
				({ msg, address }) => msg === "dial failed" && /169\.254|127\.0\.0\.1|64:ff9b/.test(String(address)),
			),
		).toEqual([]);

		// A host whose answer was not a message can still connect as a node.
		await until("the node has disconnected from the web server", () =>
			web.reports.some(({ closed }) => closed === true),
		);

		const visits = lab.program("web", visitor("10.77.0.1", 3));
		await visits.until("a node on that host has connected", () => visits.reports.length === 3);
		expect(visits.reports).toEqual([{ welcome: true }, { welcome: true }, { welcome: true }]);
		expect(node.log.filter(({ msg }) => msg === "banned")).toEqual([]);
		attacker.end();
	});

	test.concurrent.for(FLOODS)(
		"by a flood of %s on a hundred links leaves no PING of an honest peer unanswered, and does not fill the memory",
		async (kind, context) => {
			const lab = await openLab(context, ["node"]);
			const node = await lab.node("node", ["--stale-after", "10", "--ping-every", "5"]);
			const measurement = await measureUnderFlood(lab, node.pid, kind);
			expect(measurement.maxBytes).toBeLessThan(MAX_MEMORY_BYTES);
			expect(Object.keys((await lab.state("node")).peers)).toContain("6001");
		},
	);
});
