// A simulated member whose whole data folder is real: its database, keys, options and saves, as well as its proofs.
import { createPrivateKey, hash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatInvitation } from "../../../src/cli/club/invitation.ts";
import { attempt } from "../../../src/common/attempt.ts";
import { whyRetired } from "../../../src/daemon/restore.ts";
import { withChecksum } from "../../../src/engine/checksums.ts";
import { recordDiscard } from "../../../src/engine/discards.ts";
import { saveBeforeAudit } from "../../../src/engine/proof/residue-audit.ts";
import { encodeSave } from "../../../src/engine/saves/save-file.ts";
import { noteVersion } from "../../../src/gimps/authors.ts";
import { formatNetworkKey } from "../../../src/net/network-key.ts";
import type { TestOutcome } from "../../../src/search/shared/events.ts";
import { readKeysSinceLastMistake } from "../../../src/storage/former-keys.ts";
import { hasIdentity, openIdentity, readPublicKey } from "../../../src/storage/identity.ts";
import { markPrivate } from "../../../src/storage/private-network.ts";
import { openStoredPassword } from "../../../src/storage/stored-password.ts";
import { type DiskClub, Member } from "./club-member.ts";
import { FolderDatabase } from "./folder-database.ts";
import type { MachineOptions } from "./machine.ts";

export const NETWORK_KEY = formatNetworkKey(Buffer.alloc(32, 7));
const CLUB = { network: "club", peers: ["127.0.0.1:5001"], bootstrap: [], usesDht: false, from: 24_000, to: null };
const INVITATION = {
	"invitation.key": NETWORK_KEY,
	"invitation.txt": formatInvitation({ ...CLUB, key: NETWORK_KEY, facts: [] }),
};
/** An Ed25519 key in PKCS #8 is this prefix and its seed. */
const KEY_PREFIX = Buffer.from("302e020100300506032b657004220420", "hex");
const EPOCH_SECONDS = 1_700_000_000;

export class BackedUpMember extends Member {
	readonly #club: DiskClub;
	override readonly database: FolderDatabase;
	readonly dataDir: string;
	readonly folder: string;
	readonly backup: string;
	/** Every key with which it has run. */
	readonly keys = new Set<string>();

	constructor(club: DiskClub, options: MachineOptions, home: string) {
		super(club, options, join(home, "data", "node-5001"), 1e9);
		this.#club = club;
		this.dataDir = join(home, "data");
		this.folder = join(this.dataDir, "node-5001");
		this.backup = join(home, "backup");
		this.database = new FolderDatabase(club.clock, this.folder);
	}

	/** Does to the folder what `join` does. Throws StorageError if the key or the password is damaged. */
	override start(): void {
		if (this.isOn || this.hasLeft) return;

		mkdirSync(this.folder, { recursive: true });
		const access = { "network-key": {}, "http-password-file": null, "http-no-password": false };
		if (hasIdentity(this.folder)) readPublicKey(this.folder);
		openStoredPassword(this.folder, access);
		this.database.load();
		this.#openKey();

		const options = JSON.stringify({ name: "Anna", workers: "1", created: this.#club.random.next() });
		const files = { ...INVITATION, "node-5001/join-options.json": options };
		for (const [name, text] of Object.entries(files).filter(([each]) => !existsSync(join(this.dataDir, each)))) {
			writeFileSync(join(this.dataDir, name), text);
		}
		markPrivate(this.folder, NETWORK_KEY);
		noteVersion(this.folder, this.key);
		super.start();
	}

	/** A new key is replaced with one that depends only on the seed. */
	#openKey(): void {
		const { folder } = this;
		const before = attempt(() => readPublicKey(folder), "");
		const retire = (key: string) => whyRetired(this.database.state, key);
		if (openIdentity({ folder, whyRetired: retire, onReport: () => {} }).publicKey !== before) {
			const der = Buffer.concat([KEY_PREFIX, hash("sha256", `${this.#club.random.next()}`, "buffer")]);
			const key = createPrivateKey({ key: der, format: "der", type: "pkcs8" });
			writeFileSync(join(folder, "identity.pem"), key.export({ format: "pem", type: "pkcs8" }));
		}

		this.key = readPublicKey(folder);
		this.keys.add(this.key);
		this.formerKeys = readKeysSinceLastMistake(folder);
	}

	/** Writes the saves of its running tests, and their first residues. */
	save(): void {
		const seconds = EPOCH_SECONDS + this.#club.clock.now / 1_000 + 0.123;
		for (const exponent of this.running.keys()) {
			const { iterations, history, state } = saveBeforeAudit(exponent);
			const iteration = Math.floor(Math.min(0.99, this.workOn(exponent) / this.options.testMs) * exponent);
			const current = withChecksum({ iteration, shift: state.current.shift, residue: state.current.residue });
			const save = Buffer.concat([...encodeSave({ iterations, history, state: { ...state, current }, proofPower: 5 })]);
			const residue = Buffer.concat([Buffer.from("residue"), hash("sha256", "residue", "buffer")]);

			const [savePath, residues] = this.#pathsOfTest(exponent);
			mkdirSync(residues, { recursive: true });
			if (!existsSync(join(residues, "1.residue"))) writeFileSync(join(residues, "1.residue"), residue);
			writeFileSync(savePath, save);
			utimesSync(savePath, seconds, seconds);
		}
	}

	override finish(exponent: number, outcome: TestOutcome): void {
		for (const path of this.#pathsOfTest(exponent)) {
			recordDiscard(path);
			rmSync(path, { recursive: true, force: true });
		}
		super.finish(exponent, outcome);
	}

	/** Makes a change to a proof look as if the disk had made it, which leaves no trace in the file's metadata. */
	hideChange(fingerprints: { readonly before: string; readonly after: string }): void {
		const file = join(this.folder, "proof-hashes.json");
		if (!existsSync(file)) return;
		writeFileSync(file, readFileSync(file, "utf8").replace(fingerprints.before, fingerprints.after));
	}

	protected override onFailure(): void {}

	#pathsOfTest(exponent: number): [save: string, residues: string] {
		const name = join(this.folder, "tests", `M${exponent}-prp`);
		return [`${name}.save`, `${name}-residues`];
	}
}
