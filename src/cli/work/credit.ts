// Turns --user and --computer into the names that GIMPS credits with results, for `work` and `results --export`.
import { createHash } from "node:crypto";

/** The longest name of a user or computer on GIMPS's server. */
const MAX_NAME_LENGTH = 20;

type Names = Readonly<Record<"user" | "computer", string | null>>;
type Log = (line: string) => void;
export type Credit = Readonly<Record<keyof Names, string | undefined>>;

export function creditFor(config: Names, log: Log): Credit {
	return { user: creditedName("user", config, log), computer: creditedName("computer", config, log) };
}

/** The name to credit with results, shortened if it is too long for GIMPS's server. */
function creditedName(option: keyof Names, config: Names, log: Log): string | undefined {
	const name = config[option] ?? "";
	const characters = Array.from(name);
	if (characters.length <= MAX_NAME_LENGTH) return name === "" ? undefined : name;

	// Hostnames often differ only at the end, so the truncated part is replaced by a hash.
	const suffix = option === "computer" ? `-${createHash("sha256").update(name).digest("hex").slice(0, 4)}` : "";
	const shortened = characters.slice(0, MAX_NAME_LENGTH - suffix.length).join("") + suffix;
	log(`--${option}: GIMPS accepts at most ${MAX_NAME_LENGTH} characters, so results will use "${shortened}"`);
	return shortened;
}
