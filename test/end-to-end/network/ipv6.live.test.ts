// Nodes that are only connected over IPv6. A node reconnects to peers that had connected to it, as
// over IPv4.
import { afterAll, expect, test } from "vitest";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterAll(() => bed.close());

test("a peer that had connected over [::1] and lost its data is reached at that address", async () => {
	const listener = await bed.node(["--host", "::1"]);
	const linkTo = async (port: number) => (await listener.state()).links.find(({ peer }) => peer === port);
	const dialler = await bed.node(["--host", "::1", "--peers", `[::1]:${listener.port}`]);
	await until("it was dialled", () => linkTo(dialler.port));
	dialler.child.kill("SIGKILL");
	await until("the link is lost", async () => (await linkTo(dialler.port)) === undefined);
	await bed.node(["--host", "::1", "--port", String(dialler.port)]);

	const link = await until("it dials back", () => linkTo(dialler.port));
	expect(link).toMatchObject({ direction: "dialled", address: `[::1]:${dialler.port}` });
});

test("a dual-stack socket shows an IPv4 peer under its IPv4 address", async () => {
	const listener = await bed.node(["--host", "::"]);
	const dialler = await bed.node(["--peers", String(listener.port)]);
	const link = await until("it was dialled", async () =>
		(await listener.state()).links.find(({ peer }) => peer === dialler.port),
	);
	expect(link).toMatchObject({ direction: "accepted", address: expect.stringMatching(/^127\.0\.0\.1:\d+$/) });
});
