// The options with which `run` and `work` pause by themselves.
import { flagOption } from "./reading.ts";
import { decimal, list, parser } from "./values.ts";

export const PAUSE_OPTIONS = {
	hours: { help: "work only during these hours (local time), as in 22-6", read: parser("string", parseHours) },
	"pause-when-busy": {
		help: "pause while the load from other programs exceeds this value",
		read: decimal(0.1, 1_000, "a number from 0.1 to 1000"),
	},
	"pause-on-battery": flagOption("pause while the machine is on battery power"),
	"pause-while": {
		help: 'pause while one of these programs is running, as in "blender,game.exe"',
		fallback: "",
		read: list,
	},
};

/** Parses a range of hours. It may cross midnight, as 22-6 does. */
function parseHours(text: unknown): Readonly<Record<"from" | "to", number>> {
	const [from, to] = typeof text === "string" && /^\d{1,2}-\d{1,2}$/.test(text) ? text.split("-").map(Number) : [];
	if (from === undefined || to === undefined || from > 23 || to > 24 || from === to) {
		throw new Error("must be two different whole hours of the day, as in 22-6");
	}
	return { from, to };
}
