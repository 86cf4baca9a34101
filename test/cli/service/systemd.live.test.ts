// --service and remove-service with a real systemd, and all commands of docs/HUNTING.md.
import { readFileSync } from "node:fs";
import { beforeEach, expect, test } from "vitest";
import { ROOT } from "../../end-to-end/daemon-process.ts";
import { SystemdMachine, systemdSkipReason } from "../../end-to-end/systemd-machine.ts";

/** The whole range. Its test takes long, and no factor ends it, since the number is prime. */
const EXPONENT = "6972593";
const HUNTING_COMMANDS = [...readFileSync(`${ROOT}docs/HUNTING.md`, "utf8").matchAll(/^```\n([^`]*)\n```/gm)]
	.flatMap(([, block = ""]) => block.split("\n"))
	.map((line) => line.replaceAll(/\d{9}/g, EXPONENT));

let machine: SystemdMachine;
beforeEach(async ({ skip, onTestFinished }) => {
	const reason = systemdSkipReason();
	if (reason !== undefined) skip(reason);
	machine = new SystemdMachine();
	onTestFinished(() => machine.close());
	await machine.boot();
});

async function outputOf(user: "root" | "member", script: string, expectedCode = 0): Promise<string> {
	const { code, out } = await machine.run(user, script);
	expect(code, `${script}\n${out}`).toBe(expectedCode);
	return out;
}

/** Root looks, so that the member does not log in. */
const eventually = (script: string) => expect.poll(() => outputOf("root", script), { interval: 500 });
const MEMBER_LOG = "journalctl --output=cat --identifier=gimps-node";
const MEMBER_STATUS = "setpriv --reuid=member gimps-node status --data-dir /home/member/gimps-data";

test("an ordinary user follows HUNTING, hunts after a boot, and stays away after leaving", async () => {
	const commands = [...HUNTING_COMMANDS];
	const next = (): Promise<string> =>
		outputOf("member", `GIMPS_NODE_NICE=0 GIMPS_NODE_DHT_BOOTSTRAP=127.0.0.1:49737 ${commands.shift()}`);
	expect(await outputOf("root", "gimps-node dht --service")).toContain("It starts at boot, as root");
	const listed = JSON.stringify({
		exponent: Number(EXPONENT),
		worktype: "TF",
		status: "NF",
		bitlo: 1,
		bithi: 70,
		rangecomplete: true,
	});
	await outputOf("member", `echo '${listed}' | tee report_PRP | xz >bounds.txt.xz`);
	await next();
	expect(await next()).toContain("1 entry of imported lists");
	const installed = await next();
	expect(installed).toContain(await outputOf("member", "rm club.txt; cat .config/systemd/user/gimps-node.service"));
	expect(installed).toMatch(/The service is running.* It starts at boot\./);

	await machine.reboot();
	await eventually(MEMBER_STATUS).toMatch(new RegExp(`M${EXPONENT} +(PRP|P-1)`));
	expect(await outputOf("root", "loginctl list-sessions --no-legend")).toBe("");
	expect(await outputOf("root", "systemctl is-active gimps-dht")).toBe("active\n");
	expect(await outputOf("root", MEMBER_LOG)).toContain("node stopped");
	expect(await outputOf("member", "cd /tmp; gimps-node leave", 1)).toContain("/home/member/gimps-data");

	for (const answer of [/Sophie/, /stays paused/, /this node/, /has dropped/, /continues/, /takes no new tests/]) {
		expect(await next()).toMatch(answer);
	}
	await eventually(`${MEMBER_LOG} | grep -c 'node stopped'`).toBe("2\n");
	await machine.reboot();
	await eventually(MEMBER_LOG).toContain("this node has left the search");
	expect(await next()).toContain("The data stays in /home/member/gimps-data");
	expect(await outputOf("member", "find .config gimps-data -name '*.service' -o -name '*.pem'")).toBe(
		"gimps-data/node-5001/identity.pem\n",
	);
	expect(commands).toEqual([]);
});

test("the command reports a service that fails or cannot start at boot", async () => {
	await outputOf("root", "systemctl mask --now polkit; gimps-node --workers 0 --service");
	const failed = await outputOf("member", "gimps-node --workers 0 --service", 1);
	expect(failed).toContain("does not work: port 5001 is in use");
	expect(failed).not.toContain("is running");

	const name = String.raw`ö "$HOME" %h \n;`;
	const install = `mkdir '100% $x'; cd '100% $x'; gimps-node --workers 0 --port 5002 --name '${name}' --service`;
	const replaced = await outputOf("member", `${install}; gimps-node status`);
	expect(replaced).toContain("It runs only while you are logged in");
	expect(replaced).toContain("does not continue the tests in /home/member/gimps-data");
	expect(replaced).toContain(name);

	await outputOf("root", "gimps-node --from 9 --to 5 --service", 2);
	expect(await outputOf("root", "systemctl is-active gimps-node")).toBe("active\n");
	await outputOf("root", "echo '[Service]' >/etc/systemd/system/gimps-dht.service");
	expect(await outputOf("root", "gimps-node dht --service", 1)).toContain("was not written by this program");
	expect(await outputOf("root", "gimps-node remove-service", 2)).toContain("add node or dht");
});

test("work gives way to other programs only while it runs, and is gone after its removal", async () => {
	const weight = (): Promise<string> => outputOf("root", "systemctl show --value --property=CPUWeight gimps-work");
	await outputOf("root", "touch worktodo.txt; gimps-node work --service");
	expect(await weight()).toBe("1\n");
	await outputOf("root", "systemctl stop gimps-work");
	expect(await weight()).toBe("100\n");

	await outputOf("root", "echo Test=4423 >worktodo.txt; gimps-node work --nice 0 --service");
	await eventually("cat results.json.txt").toContain('"status":"P"');
	expect(await weight()).toBe("100\n");
	await outputOf("root", "gimps-node remove-service");
	expect(await outputOf("root", "systemctl list-units --all --no-legend 'gimps*'; find /etc -name 'gimps*'")).toBe("");
	expect(await outputOf("root", "gimps-node remove-service", 1)).toContain("there is no such service");
});
