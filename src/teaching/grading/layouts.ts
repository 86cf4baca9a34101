// The layouts that a lecturer can choose with --layout or on the grading page. A layout determines how the submitted
// files are divided among students.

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
