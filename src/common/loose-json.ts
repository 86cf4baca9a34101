// Reads single values of JSON from other programs. No input makes these functions throw. For whole objects there are
// the schemas of lenient.ts.

export type Fields = Readonly<Record<string, unknown>>;

export function fieldsOf(raw: unknown): Fields {
	return typeof raw === "object" && raw !== null ? (raw as Fields) : {};
}

export function numberOf(raw: unknown): number | null {
	return typeof raw === "number" && Number.isFinite(raw) ? raw : null;
}

export function hasNumbers<Name extends string>(
	raw: unknown,
	...names: readonly Name[]
): raw is Readonly<Record<Name, number>> {
	const fields = fieldsOf(raw);
	return names.every((name) => numberOf(fields[name]) !== null);
}

export function listOf(raw: unknown): readonly unknown[] {
	return Array.isArray(raw) ? raw : [];
}

export function textOf(raw: unknown, maxLength = 64): string {
	return typeof raw === "string" ? raw.slice(0, maxLength) : "";
}

export function timeOf(raw: unknown, clockOffset: number): number | null {
	const time = numberOf(raw);
	return time === null ? null : time + clockOffset;
}
