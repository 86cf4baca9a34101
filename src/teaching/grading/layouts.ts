// The layouts that a lecturer can name, with --layout or in the page, and who is a student in each.

export const LAYOUTS = {
	auto: "Detect the layout",
	canvas: "Canvas",
	moodle: "Moodle",
	blackboard: "Blackboard",
	gradescope: "Gradescope",
	folders: "One file or subfolder per student",
	files: "A row for every solution",
} as const;

export type Layout = keyof typeof LAYOUTS;
