// Tests when a data folder's record of a machine is taken for this machine.
import { expect, it } from "vitest";
import { isSameMachine } from "../../src/platform/machine.ts";

it.for([
	["a machine after a reboot", true, true, true],
	["an NFS client, on the server", false, true, false],
	["the NFS server, on a client", true, false, false],
	["another NFS client", false, false, false],
] as const)("the record of %s", ([, wasLocal, isLocal, isSame]) => {
	const machine = (host: string, isLocalDisk: boolean) => ({ host, boot: host, uts: "uts:[4026531838]", isLocalDisk });
	expect(isSameMachine(machine("before", wasLocal), machine("now", isLocal))).toBe(isSame);
});
