// Types for the parts of WebAssembly's JavaScript interface that the engine relies on: TypeScript
// declares it for browsers only.
declare namespace WebAssembly {
	interface Memory {
		readonly buffer: ArrayBuffer | SharedArrayBuffer;
	}
	const Memory: new (descriptor: { initial: number; maximum?: number; shared?: boolean }) => Memory;
	class Global {
		value: number;
	}
	interface Module {
		readonly [Symbol.toStringTag]: "WebAssembly.Module";
	}
	const Module: new (bytes: Uint8Array) => Module;
	class Instance {
		constructor(module: Module, imports: Readonly<Record<string, Readonly<Record<string, unknown>>>>);
		readonly exports: Readonly<Record<string, unknown>>;
	}
}
