// The two languages in which students write their functions.

export type Language = "js" | "py";

export const LANGUAGES: Readonly<Record<Language, string>> = { js: "JavaScript", py: "Python" };

export const COMMENT: Readonly<Record<Language, string>> = { js: "//", py: "#" };
