// Exponential backoff.

/** The delay after this many earlier ones. It starts at `min`, and doubles up to `max`, in their unit. */
export function backoffDelay(earlier: number, { min, max }: { readonly min: number; readonly max: number }): number {
	return Math.min(min * 2 ** earlier, max);
}
