// The plugin `workerSource` in ../vite.config.ts adds this export.
declare module "*?worker&inline" {
	export function readSource(): string;
}
