// --service and remove-service with a real systemd, and all commands of docs/hunting/club.md.
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { ROOT } from "../../helpers/daemon-process.ts";
import { TUNED } from "../../daemon/compute/cards/tuned.ts";
import { SystemdMachine, systemdSkipReason } from "../../helpers/systemd-machine.ts";

/** The whole range. Its test takes long, and no factor ends it, since the number is prime. */
const EXPONENT = "2976221";
/** A prime, too. Its proof fits on a small disk. */
const CARD_EXPONENT = "1257787";
const HUNTING_COMMANDS = ["planning", "club"]
	.flatMap((page) => readFileSync(`${ROOT}docs/hunting/${page}.md`, "utf8").match(/^gimps-node .*/gm)!)
	.map((line) => line.replaceAll(/\d{9}/g, EXPONENT));

const skipReason = systemdSkipReason();
let machine: SystemdMachine;
beforeAll(async () => {
	if (skipReason !== undefined) return;
	machine = new SystemdMachine();
	await machine.boot();
});
afterAll(() => machine?.close());
beforeEach(({ skip, onTestFinished }) => {
	if (skipReason !== undefined) skip(skipReason);
	onTestFinished(resetMachine);
});

/** Removes all services, their data and their logs, without relying on the program under test. */
async function resetMachine(): Promise<void> {
	await outputOf("member", "systemctl --user stop 'gimps*'");
	await outputOf("root", "systemctl stop 'gimps*'; loginctl disable-linger member; journalctl --rotate");

	const leftovers = [
		"{root,home/member}/{*,.*}",
		"{var/lib,etc/systemd/system,etc/systemd/system/*.wants}/gimps*",
		"var/log/journal/*/*@*",
	];
	for (const path of globSync(leftovers, { cwd: machine.root })) {
		rmSync(join(machine.root, path), { recursive: true, force: true });
	}

	await outputOf("member", "systemctl --user daemon-reload; systemctl --user reset-failed");
	await outputOf("root", "systemctl unmask --no-reload polkit; systemctl daemon-reload; systemctl reset-failed");
}

async function outputOf(user: "root" | "member", script: string, expectedCode = 0): Promise<string> {
	const { code, out } = await machine.run(user, script);
	expect(code, `${script}\n${out}`).toBe(expectedCode);
	return out;
}

/** Root looks, so that the member does not log in. Each `status` starts a Node process, so it is polled less often. */
const eventually = (script: string) =>
	expect.poll(() => outputOf("root", script), { interval: script.includes("status") ? 2_500 : 500 });
const MEMBER_LOG = "journalctl --output=cat --identifier=gimps-node";
const MEMBER_STATUS = "setpriv --reuid=member gimps-node status --data-dir /home/member/gimps-data";

test("an ordinary user follows the club's guide, hunts after a boot, and stays away after leaving", async () => {
	const commands = [...HUNTING_COMMANDS];
	const variables = "GIMPS_NODE_NICE=0 GIMPS_NODE_THROTTLE=5 GIMPS_NODE_DHT_BOOTSTRAP=127.0.0.1:49737";
	const next = (): Promise<string> => outputOf("member", `${variables} ${commands.shift()}`);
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
	expect(await next()).toContain("1 entry from imported lists");
	const installed = await next();
	expect(installed).toContain(await outputOf("member", "rm club.txt; cat .config/systemd/user/gimps-node.service"));
	expect(installed).toMatch(/The service is running.* It starts at boot\./);

	await machine.reboot();
	await eventually(MEMBER_STATUS).toMatch(new RegExp(`M${EXPONENT} +(PRP|P-1)`));
	expect(await outputOf("root", "loginctl list-sessions --no-legend")).toBe("");
	expect(await outputOf("root", "systemctl is-active gimps-dht")).toBe("active\n");
	expect(await outputOf("root", MEMBER_LOG)).toContain("node stopped");
	expect(await outputOf("member", "cd /tmp; gimps-node leave", 1)).toContain("/home/member/gimps-data");

	for (const answer of [/Sophie/, /stays paused/, /this node/, /has dropped/, /continues/, /accepts no new tests/]) {
		expect(await next()).toMatch(answer);
	}
	await eventually(`${MEMBER_LOG} | grep -c 'node stopped'`).toBe("2\n");
	await machine.reboot();
	await eventually(MEMBER_LOG).toContain("this node has left the search");
	expect(await next()).toContain("The data remains in /home/member/gimps-data");
	expect(await outputOf("member", "find .config gimps-data -name '*.service' -o -name '*.pem'")).toBe(
		"gimps-data/node-5001/identity.pem\n",
	);
	// end-to-end/search/club-life.live.test.ts covers the commands that need other members.
	expect(commands.filter((command) => !/--network-key|--take-over/.test(command))).toEqual([]);
});

test("a member's service takes its options from the node's folder, also with the next invitation", async () => {
	const invite = "gimps-node invite --peers 127.0.0.1:5009";
	const hook = `--on-prime 'echo "$GIMPS_EXPONENT \${INVOCATION_ID:+in the service}" >alert'`;
	await outputOf(
		"member",
		`${invite} club.txt --from 20000; gimps-node join club.txt --port 5003 --workers 0 ${hook} --service`,
	);
	await outputOf("member", `${invite} next.txt --from 30000 --network-key gimps-data/invitation.key`);

	const installed = await outputOf("member", "gimps-node join next.txt --on-warning true --service");
	expect(installed).toContain("repeating the stored options --port, --on-prime, --workers");
	expect(installed).not.toContain("GIMPS_EXPONENT");
	expect(await outputOf("member", "gimps-node test-alerts; cat alert; ls -d gimps-data/node-*")).toBe(
		"--on-prime: exit code 0\n--on-warning: exit code 0\nTEST in the service\ngimps-data/node-5003\n",
	);
});

test("the command reports a service that fails or cannot start at boot", async () => {
	await outputOf("root", "systemctl mask --now polkit; gimps-node --workers 0 --service");
	const failed = await outputOf("member", "gimps-node --workers 0 --service", 1);
	expect(failed).toContain("is not working: port 5001 is in use");
	expect(failed).not.toContain("is running");

	const name = String.raw`ö "$HOME" %h \n;`;
	const install = `mkdir '100% $x'; cd '100% $x'; gimps-node --workers 0 --port 5002 --name '${name}' --service`;
	const replaced = await outputOf("member", `${install}; gimps-node status`);
	expect(replaced).toContain("It runs only while you are logged in");
	expect(replaced).toContain("will not resume the tests in /home/member/gimps-data");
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

test("with an encrypted home, lingering stays off, and status objects if it is turned on", async () => {
	await outputOf("member", "mkdir .ecryptfs; pwd >.ecryptfs/Private.mnt");
	expect(await outputOf("member", "gimps-node --workers 0 --service")).toContain("your home folder is encrypted");
	expect(await outputOf("root", "loginctl show-user member --property=Linger")).toBe("Linger=no\n");
	await outputOf("root", "loginctl enable-linger member");
	expect(await outputOf("member", "gimps-node status")).toContain("run loginctl disable-linger");
});

test("a service as version 1.1.0 has left it waits for its disk, and continues with its key", async () => {
	await outputOf("root", "gimps-node --workers 0 --service");
	const key = await outputOf("root", "cat gimps-data/node-5001/identity.pem");
	const report = JSON.stringify({ pid: 1, state: "ended", folder: "/root/gimps-data" });
	const restore = `echo '${report}' >/var/lib/gimps-node/node-service.json`;
	await outputOf("root", `systemctl stop gimps-node; ${restore}; mv gimps-data disk; systemctl start gimps-node`);

	await eventually("journalctl --unit gimps-node").toContain("its key and data are missing from /root/gimps-data");
	await outputOf("root", "mv --no-target-directory disk gimps-data; systemctl restart gimps-node");
	await eventually("gimps-node status").not.toContain("The service");
	expect(await outputOf("root", "cat gimps-data/node-5001/identity.pem")).toBe(key);
});

test("a system service starts when the disk of its folder is mounted, though that failed at boot", async () => {
	const unit = String.raw`'my\x2ddisk.mount'`;
	const mount =
		"[Unit]\nAssertPathExists=/run/plugged-in\n[Mount]\nWhat=/var/disk\nWhere=/my-disk\nType=none\nOptions=bind";
	await outputOf("root", `mkdir /my-disk /var/disk; echo '${mount}' >/etc/systemd/system/${unit}`);
	await outputOf("root", `touch /run/plugged-in; systemctl daemon-reload; systemctl start ${unit}`);
	await outputOf("root", "cd /my-disk; gimps-node --workers 0 --service");

	await machine.reboot();
	await eventually("systemctl is-active multi-user.target || true").toBe("active\n");
	expect(await outputOf("root", "systemctl show --value --property=ActiveState gimps-node")).toBe("inactive\n");
	expect(await outputOf("root", "gimps-node status", 1)).toContain("mount that folder's disk");

	await outputOf("root", "mount --bind /var/disk /my-disk");
	await eventually("cd /my-disk; gimps-node status || true").not.toMatch(/The service|no node/);
	await outputOf("root", "gimps-node remove-service");
	expect(await outputOf("root", "find /etc -name 'gimps*'")).toBe("");
});

test("a tuned card lives through a late disk, a late driver, a full disk and an upgrade", async () => {
	// The stand-in has no device without its variable.
	const wrapper = `#!/bin/sh
[ "$1" = -h ] || [ "$RUSTICL_ENABLE" = radeonsi ] || exec echo No OpenCL platform
exec /opt/bin/node /opt/program/test/daemon/compute/cards/stand-in-main.ts PRPLL /home/member/prpll "$@"`;
	const files = { "prpll/prpll": wrapper, "prpll/tune.txt": TUNED.transforms, "prpll/config.txt": TUNED.config };
	const writes = Object.entries(files).map(([name, text]) => `printf %s '${text}' >${name}`);
	await outputOf("member", `mkdir prpll; ${writes.join("; ")}; chmod +x prpll/prpll; ln -s prpll/prpll card`);
	const setFault = (fault: string) => outputOf("member", `printf %s '${fault}' >prpll/fault`);
	const status = () =>
		eventually("setpriv --reuid=member env HOME=/home/member gimps-node status --data-dir /disk/data || true");
	const latestEvent = () => eventually("tail -n 1 /home/member/prpll/events");
	const disk = "mount -t tmpfs -o size=64m,uid=member disk";
	await outputOf("root", `mkdir /disk /var/copy; chown member /disk; ${disk} /disk`);
	await setFault("slow");
	// Our engine would need minutes for its self-test, so it gets the record of one that it has passed.
	const record = `const path = "/home/member/card", { size, mtimeMs } = fs.statSync(path);
		const id = require("node:crypto").hash("sha256", JSON.stringify(["PRPLL", path, [], size, mtimeMs]));
		fs.writeFileSync("/disk/data/node-5001/programs/PRPLL-" + id.slice(0, 12) + ".json", "{}");`;
	await outputOf("member", `mkdir -p /disk/data/node-5001/programs; node -e '${record}'`);

	const command = `gimps-node --from ${CARD_EXPONENT} --to ${CARD_EXPONENT} --workers 0 --nice 0 --data-dir /disk/data --program ~/card --service`;
	expect(await outputOf("member", command, 1)).toMatch(/is not working: .* does not compute.*No OpenCL platform/);
	const variables = "RUSTICL_ENABLE=radeonsi https_proxy=http://ann:sesame@127.0.0.1:1 MAIL_PASSWORD=swordfish";
	expect(await outputOf("member", `${variables} ${command}`)).toContain("The service is running");
	expect(await outputOf("member", "grep -rlE 'sesame|swordfish' . | xargs stat -c %a; ! grep -r swordfish .")).toBe(
		"600\n",
	);
	await latestEvent().toBe(`began ${CARD_EXPONENT}\n`);
	const shown = await outputOf("member", `${variables} CUDA_VISIBLE_DEVICES=1 gimps-node status --data-dir /disk/data`);
	expect(shown).toContain("is missing variables set in this shell (CUDA_VISIBLE_DEVICES)");
	const key = await outputOf("root", "cat /disk/data/node-5001/identity.pem");

	// A tmpfs does not outlive the boot, so its content is copied.
	await outputOf("member", "systemctl --user stop gimps-node");
	await outputOf("root", "cp -a /disk/data /var/copy");
	await setFault("no device");
	await machine.reboot();
	await eventually(MEMBER_LOG).toContain("its key and data are missing from /disk/data");
	await status().toContain("its key and data are missing from /disk/data: mount that folder's disk");
	expect(await outputOf("root", "ls /disk")).toBe("");
	await outputOf("root", `${disk} /run/late --mkdir; cp -a /var/copy/data /run/late; mount --bind /run/late /disk`);
	await eventually(MEMBER_LOG).toContain("No device found");
	await status().toMatch(/PRPLL is paused[^]*No\s+device\s+found/);
	await setFault("slow");
	await latestEvent().toBe(`resumed ${CARD_EXPONENT}\n`);

	await outputOf("root", "cat /dev/zero >/disk/filler || true");
	await eventually(MEMBER_LOG).toContain("has no room to save");
	await status().toMatch(/no\s+room\s+to\s+save|disk[^]*full/);
	await outputOf("root", "rm /disk/filler");
	await latestEvent().toBe(`resumed ${CARD_EXPONENT}\n`);

	await outputOf(
		"root",
		`: >/home/member/prpll/events; sed -i 's/"version": "[^"]*"/"version": "9.0.0"/' /opt/program/package.json`,
	);
	await eventually("cat /home/member/prpll/events").toBe(`saved ${CARD_EXPONENT}\nresumed ${CARD_EXPONENT}\n`);
	await eventually(MEMBER_LOG).toContain("has been upgraded");
	expect(await outputOf("root", "cat /disk/data/node-5001/identity.pem")).toBe(key);
});

test("the example units run on a machine that has no /var/lib/gimps yet", async () => {
	const install = async (name: string): Promise<void> => {
		const unit = readFileSync(`${ROOT}docs/services/${name}.service`, "utf8")
			.replace("User=gimps", "User=member")
			.replace("/usr/bin/node /opt/gimps-node", "/opt/bin/node /opt/program")
			.replace("lab1:", "127.0.0.1:")
			.replace("--workers all", "--workers 1");
		writeFileSync(join(machine.root, `etc/systemd/system/${name}.service`), unit);
		await outputOf("root", `systemctl daemon-reload; systemctl start ${name}`);
	};

	await install("gimps-work");
	await outputOf("member", "cd /var/lib/gimps; echo Test=4423,99,1 >worktodo.add; gimps-node key club.key");
	await install("gimps-dht");
	await install("gimps-node");

	await eventually("cat /var/lib/gimps/results.json.txt || true").toMatch(/"status": ?"P"/);
	for (const line of ["table reached", "prime found"]) {
		await eventually("journalctl --output=cat --unit=gimps-node").toContain(line);
	}
	expect(await outputOf("member", "gimps-node pause --dir /var/lib/gimps")).toContain("paused");
});
