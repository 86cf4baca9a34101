// The file format of an invitation.
import { expect, test } from "vitest";
import { formatInvitation, type Invitation, parseInvitation } from "../../src/cli/club/invitation.ts";
import { formatNetworkKey } from "../../src/net/network-key.ts";

const INVITATION: Invitation = {
	network: "club",
	key: formatNetworkKey(Buffer.alloc(32, 7)),
	peers: ["lab1:5001"],
	bootstrap: [],
	usesDht: false,
	from: 9_400,
	to: 9_700,
	facts: [{ exponent: 9_419, factor: "18839", bits: 0, b1: 0, b2: 0 }],
};
const TEXT = formatInvitation(INVITATION);
const changed = (fields: object): string => formatInvitation({ ...INVITATION, ...fields });

test.for([
	["quoted twice", `Hello,\r\n${TEXT.replaceAll("\n", "\r\n> > ")}\r\n-- \r\nBye`],
	["wrapped at every space", TEXT.replaceAll(" ", "\n> ")],
	["joined into one line", TEXT.replaceAll("\n", " ")],
	["in quoted-printable", TEXT.replaceAll("=", "=3D").replaceAll(/^[\w+/]{40}/gm, "$&=\r\n")],
	["typeset by a word processor", TEXT.replaceAll("--", "\u2014").replaceAll(" ", "\u00A0")],
	["with commands and paths added", changed({ "on-prime": "echo", respond: "x.js", "data-dir": "/" })],
	["without the field usesDht, which came later", changed({ usesDht: undefined })],
] as const)("an invitation means the same %s", ([, text]) => {
	expect(parseInvitation(text)).toEqual(INVITATION);
});

test.for([
	["not an invitation", INVITATION.key],
	["later version", TEXT.replace("INVITATION 1", "INVITATION 2")],
	["damaged", TEXT.slice(0, 200)],
	["no network key", changed({ key: "club.key" })],
	["HOST:PORT", changed({ peers: ["/tmp/socket"] })],
	["false factor", changed({ facts: [{ exponent: 9_689, factor: "19379" }] })],
] as const)("a bad invitation is refused: %s", ([message, text]) => {
	expect(() => parseInvitation(text)).toThrow(message);
});
