// The file format of an invitation: JSON, compressed with gzip (which adds a checksum), in base64
// between two marker lines, so that it survives being quoted and wrapped in a mail. It comes from
// somebody else, so only the fields below are read, and none of them is a command or a path.
import { gunzipSync, gzipSync } from "node:zlib";
import * as parse from "../../config/values.ts";
import type { Fact } from "../../gimps/known/list-parser.ts";
import { formatNetworkKey, parseNetworkKey } from "../../net/network-key.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { fieldsOf, isCount } from "../../common/json-values.ts";
import { dividesMersenne, LARGEST_EXPONENT } from "../../search/exponents.ts";
import { MAX_FACTOR_DIGITS } from "../../protocol/limits.ts";

export const MAX_FILE_MIB = 32;
const MAX_JSON_BYTES = 64 * 2 ** 20;
export const MAX_FACTS = 300_000;
export const MAX_ADDRESSES = 64;

export interface Invitation {
	readonly network: string;
	/** As in the file of --network-key. */
	readonly key: string;
	readonly peers: readonly string[];
	readonly bootstrap: readonly string[];
	/** If not, members connect only over TCP, starting with the peers. */
	readonly usesDht: boolean;
	readonly from: number;
	readonly to: number | null;
	readonly facts: readonly Fact[];
}

export function formatInvitation(invitation: Invitation): string {
	const lines = gzipSync(JSON.stringify(invitation))
		.toString("base64")
		.replaceAll(/.{1,64}/g, "$&\n");
	return `Keep this file secret. Use it with: gimps-node join FILE\n-----BEGIN GIMPS-NODE INVITATION 1-----\n${lines}-----END GIMPS-NODE INVITATION-----\n`;
}

export function parseInvitation(text: string): Invitation {
	const [, version, body = ""] = /BEGIN[\s>]+GIMPS-NODE[\s>]+INVITATION[\s>]+(\d+)\p{Pd}+(\P{Pd}*)/u.exec(text) ?? [];
	if (version === undefined) throw new CommandError("this is not an invitation: give a file from gimps-node invite");
	if (version !== "1") throw new CommandError("this invitation is from a later version: upgrade gimps-node");
	try {
		// This removes what mail adds: quoting, spaces, and the "=3D" of quoted-printable.
		const json = gunzipSync(Buffer.from(body.replaceAll(/=3D|[^A-Za-z\d+/]/g, ""), "base64"), {
			maxOutputLength: MAX_JSON_BYTES,
		});
		return readFields(JSON.parse(json.toString()));
	} catch (error) {
		throw new CommandError(`the invitation is damaged (${(error as Error).message}): ask for it again`);
	}
}

function readFields(value: unknown): Invitation {
	const { network, key, facts, ...fields } = fieldsOf(value);
	const keyBytes = typeof key === "string" ? parseNetworkKey(key) : undefined;
	if (keyBytes === undefined) throw new Error("no network key");
	if (!Array.isArray(facts) || facts.length > MAX_FACTS) throw new Error("invalid lists");
	const from = parse.integer(2, LARGEST_EXPONENT)(fields["from"]);
	const to = fields["to"] === null ? null : parse.integer(from, LARGEST_EXPONENT)(fields["to"]);
	const readExponent = parse.integer(from, to ?? LARGEST_EXPONENT);
	const peers = parse.addresses(fields["peers"]).slice(0, MAX_ADDRESSES);
	const bootstrap = parse.addresses(fields["bootstrap"]).slice(0, MAX_ADDRESSES);
	return {
		network: parse.networkName(network),
		key: formatNetworkKey(keyBytes),
		from,
		to,
		peers,
		bootstrap,
		usesDht: fields["usesDht"] === true || bootstrap.length > 0 || peers.length === 0,
		facts: facts.map((fact) => readFact(fact, readExponent)),
	};
}

function readFact(value: unknown, readExponent: parse.Parser<number>): Fact {
	const { exponent: given, factor, bits = 0, b1 = 0, b2 = 0, isComposite, kind, res64 } = fieldsOf(value);
	const exponent = readExponent(given);
	if (!isCount(bits) || !isCount(b1) || !isCount(b2)) throw new Error("invalid bounds");
	const hasFactor = typeof factor === "string" && factor.length <= MAX_FACTOR_DIGITS;
	if (hasFactor && !(/^[1-9]\d*$/.test(factor) && dividesMersenne(exponent, factor))) throw new Error("a false factor");
	const hasResidue = (kind === "LL" || kind === "PRP") && typeof res64 === "string" && /^[0-9A-F]{16}$/.test(res64);
	return {
		exponent,
		bits,
		b1,
		b2,
		...(hasFactor && { factor }),
		...(isComposite === true && { isComposite }),
		...(hasResidue && { kind, res64 }),
	};
}
