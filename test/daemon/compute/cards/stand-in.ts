// Installs the stand-in program (stand-in-main.ts) behind a wrapper script, and controls it. The path
// has spaces and a comma, and does not tell which program it is.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../../../src/common/attempt.ts";
import { writeAtomicallySync } from "../../../../src/platform/atomic-file.ts";
import { until } from "../../../helpers/until.ts";
import { TUNED } from "./tuned.ts";

export type Imitated = "PRPLL" | "PrMers" | "mprime";
/**
 * With "slow" it stays at half of its test. With "hang" it also ignores SIGINT, and with "no signals" only the
 * file "stop" ends it. With "failed check" it goes back once, and with "failing checks" forever. With "crash" it ends at half of its test.
 */
export type Fault =
	| ""
	| "slow"
	| "hang"
	| "no signals"
	| "no device"
	| "no exit"
	| "false line"
	| "flood"
	| Setback
	| BadProof;
type Setback = "failed check" | "failing checks" | "crash";
type BadProof = "no proof" | "half a proof" | "wrong proof" | "garbage";

export class StandIn {
	readonly home: string;
	readonly path: string;

	constructor(kind: Imitated, folder: string) {
		this.home = join(folder, "my cards, new -1");
		this.path = join(this.home, "run it");
		mkdirSync(this.home);

		const words = [process.execPath, join(import.meta.dirname, "stand-in-main.ts"), kind, this.home];
		// The stand-in may write to the compile cache, since stripping types would take most of each start.
		writeFileSync(this.path, `#!/bin/sh\nunset NODE_COMPILE_CACHE_READONLY\n"${words.join('" "')}" "$@"\nexit $?\n`, {
			mode: 0o755,
		});
		this.setFault("");
	}

	setFault(fault: Fault): void {
		writeAtomicallySync(join(this.home, "fault"), fault);
	}

	/** Clears the fault and the events, for the next test. */
	reset(): void {
		this.setFault("");
		rmSync(join(this.home, "events"), { force: true });
	}

	/** Writes the files that `prpll -tune` leaves: transforms from 75 million up, and rare progress lines. */
	tune(): void {
		writeFileSync(join(this.home, "tune.txt"), TUNED.transforms);
		writeFileSync(join(this.home, "config.txt"), TUNED.config);
	}

	/** Such as "began 9689", "saved 9689" and "resumed 9689". */
	get events(): string[] {
		return attempt(() => readFileSync(join(this.home, "events"), "utf8").trim().split("\n"), []);
	}

	async untilLatest(event: string): Promise<void> {
		await until(`the program has ${event}`, () => this.events.at(-1) === event);
	}

	/** That of its latest test. */
	get pid(): number {
		return Number(readFileSync(join(this.home, "pid"), "utf8"));
	}
}
