// Nodes on one machine whose ids are not their ports. They find each other without --advertise.
import { afterAll, test } from "vitest";
import { TestBed } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterAll(() => bed.close());

test("nodes whose ids are not their ports find each other, also if one of them is restarted without the addresses of the others", async () => {
	const [port, thirdPort] = [await freePorts(), await freePorts()];
	const args = ["--id", "3", "--port", String(thirdPort)];
	const [first, second, third] = await Promise.all([
		bed.node(["--id", "1", "--port", String(port)]),
		bed.node(["--id", "2", "--peers", String(port)]),
		bed.node([...args, "--peers", String(port)]),
	]);
	const isLinked = (): Promise<boolean> => second.state().then(({ links }) => links.some(({ peer }) => peer === 3));
	await until("the second and the third are linked", isLinked);

	await third.end("SIGKILL");
	await until("the link is lost", async () => !(await isLinked()));
	await bed.node(args);
	await until("it is linked again", isLinked);
	await until("the first lists both as peers", async () => (await first.peers()).join() === "2,3");
});
