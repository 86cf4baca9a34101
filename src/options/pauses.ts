// The options that make `run` and `work` pause automatically.
import { parseHours } from "./hours.ts";
import { flagOption } from "./reading.ts";
import { decimal, list, parser } from "./values.ts";

export const PAUSE_OPTIONS = {
	hours: {
		help: "work only at these local times, as in 22-6 or 18:30-07:00,sat-sun",
		read: parser("string", parseHours),
	},
	"pause-when-busy": {
		help: "pause while the load from other programs exceeds this many logical cores",
		read: decimal(0.1, 1_000, "a number from 0.1 to 1000"),
	},
	"pause-on-battery": flagOption("pause while the machine is on battery power"),
	"pause-while": {
		help: 'pause while one of these programs is running, as in "blender,game.exe"',
		fallback: "",
		read: list,
	},
};
