// Finds what the pages use and one of the oldest supported browsers lacks, according to MDN's
// compatibility data. Syntax is not checked here, since the build rewrites it.
//
// Global names and their members are looked up in the bundles, which include all packages. Members
// of other objects are looked up in the sources, because only a type says which interface
// `.reset()` means.
import { createRequire } from "node:module";
import { relative } from "node:path";
import type { CompatData, Identifier } from "@mdn/browser-compat-data";
import { type ESTree, parseSync, Visitor } from "rolldown/utils";
import { isPropertyAccessExpression, type Node, type PropertyAccessExpression } from "typescript/ast";
import { API } from "typescript/sync";
import { OLDEST_BROWSERS } from "../../src/web/compatibility/oldest-browsers.ts";
import { ROOT } from "../helpers/daemon-process.ts";

const { api, css, javascript, webassembly } = createRequire(import.meta.url)("@mdn/browser-compat-data") as CompatData;
const BROWSERS = { ...OLDEST_BROWSERS, safari_ios: OLDEST_BROWSERS.safari, chrome_android: OLDEST_BROWSERS.chrome };
const INTERFACES: Identifier = Object.assign({}, api, javascript["builtins"], { WebAssembly: webassembly["api"] });
/** A shorter name is a local variable of the minifier. */
const MIN_GLOBAL_LENGTH = 3;
/** A string of this length may be the script of a worker. */
const MIN_EMBEDDED_SCRIPT_LENGTH = 10_000;

/** False for a feature that MDN does not know. */
function isTooNew(feature: Identifier | undefined): boolean {
	const support = feature?.["__compat"]?.support;
	if (support === undefined) return false;
	return Object.entries(BROWSERS).some(([browser, oldest]) => {
		const statements = [support[browser as keyof typeof BROWSERS] ?? []].flat();
		return !statements.some(({ version_added: added, flags, prefix, alternative_name: otherName }) => {
			if (typeof added !== "string" || (flags ?? prefix ?? otherName) !== undefined) return false;
			return Number.parseFloat(added.replace("≤", "")) <= Number.parseFloat(oldest);
		});
	});
}

function memberOf(owner: Identifier | undefined, name: string): Identifier | undefined {
	return owner !== undefined && Object.hasOwn(owner, name) ? owner[name] : undefined;
}

/**
 * Leaves out what the script defines itself (as polyfills do), tests with typeof, or calls with
 * `?.`.
 */
export function tooNewInScript(script: string, isEmbedded = false): string[] {
	const { program, errors } = parseSync("bundle.js", script, { sourceType: "module", preserveParens: false });
	if (errors.length > 0 && !isEmbedded) throw new Error(errors[0]!.message);

	const [found, handled, embedded] = [new Set<string>(), new Set<string>(), new Set<string>()];
	const textOf = ({ start, end }: ESTree.Node): string => script.slice(start, end);

	const onGlobal = (node: ESTree.Node, member?: string): void => {
		if (node.type !== "Identifier" || node.name.length < MIN_GLOBAL_LENGTH) return;
		const { name } = node;
		if (isTooNew(memberOf(INTERFACES, name) ?? memberOf(api["Window"], name))) found.add(name);
		// The interface of navigator is Navigator.
		const owner = memberOf(INTERFACES, name[0]!.toUpperCase() + name.slice(1));
		if (member !== undefined && isTooNew(memberOf(owner, `${member}_static`) ?? memberOf(owner, member))) {
			found.add(`${name}.${member}`);
		}
	};

	const onText = (text: unknown): void => {
		if (typeof text !== "string" || text.length < MIN_EMBEDDED_SCRIPT_LENGTH) return;
		for (const feature of tooNewInScript(text, true)) embedded.add(feature);
	};

	new Visitor({
		MemberExpression: ({ object, property, computed }) => onGlobal(object, computed ? undefined : textOf(property)),
		CallExpression: ({ callee, optional }) => (optional ? void handled.add(textOf(callee)) : onGlobal(callee)),
		NewExpression: ({ callee }) => onGlobal(callee),
		UnaryExpression: ({ operator, argument }) => {
			if (operator === "typeof") handled.add(textOf(argument));
		},
		AssignmentExpression: ({ left }) => {
			handled.add(textOf(left));
		},
		Literal: ({ value }) => onText(value),
		TemplateElement: ({ value }) => onText(value.cooked),
	}).visit(program);
	return [...found.difference(handled).union(embedded)].toSorted();
}

/**
 * Returns each use as "FILE: Interface.member". Code that the pages share with Node is checked only
 * for members of the language itself.
 */
export function tooNewInSources(tsconfig: string): string[] {
	const owners = Object.values(INTERFACES) as Identifier[];
	const suspects = new Set(owners.flatMap((owner) => Object.keys(owner).filter((member) => isTooNew(owner[member]))));
	const compiler = new API();

	try {
		const { program, checker } = compiler.createSnapshot({ openProjects: [tsconfig] }).getProjects()[0]!;
		const featureOf = ({ expression, name }: PropertyAccessExpression, libraries: RegExp): string[] => {
			const symbol = checker.getSymbolAtLocation(name);
			if (symbol?.declarations.some(({ path }) => libraries.test(path)) !== true) return [];

			// MDN lists a member of a mixin, such as CanvasState, under the interfaces that include it.
			const receiver = checker.getNonNullableType(checker.getTypeAtLocation(expression))?.getSymbol()?.name;
			const names = [symbol.getParent()?.name, receiver].map((owner = "") => owner.replace(/^Readonly|Object$/, ""));
			const owner = names.find((candidate) => memberOf(memberOf(INTERFACES, candidate), name.text) !== undefined);
			// A whole interface that is too new has a global name, which the check of the bundles finds.
			return owner !== undefined && !isTooNew(INTERFACES[owner]) && isTooNew(INTERFACES[owner]![name.text])
				? [`${owner}.${name.text}`]
				: [];
		};
		const sources = program.getSourceFileNames().filter((file) => !file.includes("/node_modules/"));
		return sources.flatMap((file) => {
			const found = new Set<string>();
			const libraries = file.includes("/web/") ? /\/lib\.(es|dom)/ : /\/lib\.es/;
			const visit = (node: Node): void => {
				if (isPropertyAccessExpression(node) && suspects.has(node.name.text)) {
					for (const feature of featureOf(node, libraries)) found.add(`${relative(ROOT, file)}: ${feature}`);
				}
				node.forEachChild(visit);
			};
			visit(program.getSourceFile(file)!);
			return [...found];
		});
	} finally {
		compiler.close();
	}
}

/** Checks properties, their keywords, functions, pseudo-classes and at-rules. */
export function tooNewInStyles(styles: string): string[] {
	const { properties, selectors, types, "at-rules": atRules } = css;
	const tooNew = (pattern: RegExp, featureOf: (...names: string[]) => Identifier | undefined): string[] =>
		[...styles.matchAll(pattern)].filter(([, ...names]) => isTooNew(featureOf(...names))).map(([text]) => text);
	const found = [
		...tooNew(/(?<=[{;])([a-z-]+)(?=:[^{}]*[;}])/g, (property) => memberOf(properties, property)),
		...tooNew(/(?<=[{;])([a-z-]+):([a-z-]+)(?=[;}])/g, (property, keyword) =>
			memberOf(memberOf(properties, property), keyword),
		),
		...tooNew(/([a-z-]+)\(/g, (name) => memberOf(types, name) ?? memberOf(types!["color"], name)),
		...tooNew(/:([a-z-]+)(?=[^;{}]*\{)/g, (name) => memberOf(selectors, name)),
		...tooNew(/@([a-z-]+)/g, (name) => memberOf(atRules, name)),
	];
	return [...new Set(found)].toSorted();
}
