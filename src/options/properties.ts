// Parses the options object that a caller passes to the library, using an option table (see options.ts). The values go
// through the same parsers as command-line arguments, but error messages spell option names in camel case.
import { didYouMean } from "../common/closest-match.ts";
import { describeValue } from "../common/describe-value.ts";
import { excerpt } from "../common/printable-name.ts";
import { type Config, type Options, readConfig, toKebabCase, UsageError } from "./reading.ts";
import { ContentError, type Parser } from "./values.ts";

/** An option table whose parsers accept any JavaScript value, not only strings. */
export type TypedOptions = Readonly<Record<string, Options[string] & { readonly read: Parser<unknown> }>>;

/**
 * Builds a config from a library caller's options object. Omitted options come from the config file, if there is one,
 * or take their defaults. A null value means "none", and is allowed only for options without a default. Throws
 * UsageError.
 */
export function readProperties<Table extends TypedOptions>(
	table: Table,
	properties: object,
	what = "a node option",
): Config<Table> {
	const values: Record<string, unknown> = {};
	for (const [property, value] of Object.entries(properties)) {
		const name = toKebabCase(property);
		const option = Object.hasOwn(table, name) ? table[name] : undefined;
		if (option === undefined) {
			const hint = didYouMean(property, Object.keys(table).map(toCamelCase));
			throw new UsageError(`${excerpt(property)} is not ${what}${hint}`);
		}
		if (value === undefined) continue;

		try {
			values[name] = value === null && option.fallback === undefined ? null : option.read(value);
		} catch (error) {
			if (error instanceof ContentError) throw new UsageError(`${property}: ${error.message}`);
			throw new UsageError(`${property}: ${(error as Error).message}, not ${describeValue(value)}`);
		}
	}

	return withPropertyNames(() => readConfig(table, { config: values["config"] ?? undefined }, {}, values));
}

/**
 * Runs a check that is shared with the command line, and rewrites --data-dir as `dataDir` and so on in its UsageError.
 */
export function withPropertyNames<Result>(check: () => Result): Result {
	try {
		return check();
	} catch (error) {
		throw error instanceof UsageError ? new UsageError(respellOptions(error.message)) : error;
	}
}

/** Turns each --data-dir in a text into `dataDir`. */
export function respellOptions(text: string): string {
	return text.replaceAll(/(?<!\S)--([a-z][a-z-]*)/g, (_, name: string) => `\`${toCamelCase(name)}\``);
}

export function toCamelCase(name: string): string {
	return name.replaceAll(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());
}
