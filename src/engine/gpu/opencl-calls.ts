// The functions of the OpenCL library that the engine calls. The library comes with a graphics card's driver. Here they
// take typed arrays for pointers, and throw instead of returning an error code.
import { attempt } from "../../common/attempt.ts";
import { GpuError } from "../engine.ts";
import { type Ffi, loadFfi, type NativeType, type SharedLibrary } from "../native/ffi.ts";

const LIBRARY = process.platform === "win32" ? "OpenCL.dll" : "libOpenCL.so.1";
const LIBRARY_REMEDY = "install the card's driver, and on Linux the OpenCL loader (in Debian, ocl-icd-libopencl1)";

/** The parameters of each function: i is a 32-bit integer, and p a pointer or a size. */
const FUNCTIONS = {
	clGetPlatformIDs: "ipp",
	clGetPlatformInfo: "pippp",
	clGetDeviceIDs: "ppipp",
	clGetDeviceInfo: "pippp",
	clBuildProgram: "pipppp",
	clGetProgramBuildInfo: "ppippp",
	clSetKernelArg: "pipp",
	clEnqueueNDRangeKernel: "ppipppipp",
	clEnqueueWriteBuffer: "ppipppipp",
	clEnqueueReadBuffer: "ppipppipp",
	clEnqueueMarker: "pp",
	clGetEventInfo: "pippp",
	clFlush: "p",
	clReleaseEvent: "p",
	clReleaseMemObject: "p",
	clReleaseKernel: "p",
	clReleaseProgram: "p",
};
/** These return a handle, and take the address of their error code after the listed parameters. */
const CREATORS = {
	clCreateContext: "pippp",
	clCreateCommandQueue: "ppp",
	clCreateBuffer: "pppp",
	clCreateProgramWithSource: "pipp",
	clCreateKernel: "pp",
};
/** The codes with which two of the functions report an empty list. */
const NONE_FOUND: Readonly<Record<string, number>> = { clGetPlatformIDs: -1001, clGetDeviceIDs: -1 };
/** AMD's driver returns this code for most of its failures. */
export const OUT_OF_HOST_MEMORY = -6;
const MAX_TEXT_BYTES = 2 ** 20;

type Value = number | bigint | ArrayBufferView;
type FunctionName = keyof typeof FUNCTIONS;
export type OpenCl = Record<FunctionName, (...values: Value[]) => void> &
	Record<keyof typeof CREATORS, (...values: Value[]) => bigint> & {
		/** Converts the arguments once, for a call that is repeated thousands of times a second. */
		readonly prepare: (name: FunctionName, ...values: Value[]) => () => void;
		/** A value of C's type `char **`. */
		readonly listOfOneText: (text: string) => Uint8Array;
	};

export class DriverError extends Error {
	readonly code: number;

	constructor(code: number, call: string) {
		super(`error ${code} in ${call}`);
		this.code = code;
	}
}

/** Throws GpuError if there is no library. A call that fails throws what `explain` returns. */
export function loadOpenCl(explain = (error: DriverError): Error => error): OpenCl {
	if (process.platform === "darwin") throw new GpuError("graphics cards are not supported on macOS: omit --gpu");

	const ffi = loadFfi();
	if ("reason" in ffi) throw new GpuError(`cannot use a graphics card: ${ffi.reason}: ${ffi.remedy}`);

	const library = attempt(() => ffi.open(LIBRARY), undefined);
	if (library === undefined) throw new GpuError(`cannot load the OpenCL library ${LIBRARY}: ${LIBRARY_REMEDY}`);

	opened.push(library);
	return bind(ffi, library, (name, code) => {
		if (code !== 0 && code !== NONE_FOUND[name]) throw explain(new DriverError(code, name));
	});
}

/** The garbage collector would unload the library while its driver's threads run. */
const opened: SharedLibrary[] = [];

function bind(ffi: Ffi, library: SharedLibrary, check: (name: string, code: number) => void): OpenCl {
	const addressOf = (view: ArrayBufferView): bigint => ffi.addressOf(view.buffer) + BigInt(view.byteOffset);

	// While a function runs, this protects the arrays that it was given from the garbage collector.
	const inUse: Value[][] = [];
	const withArguments = <Result>(run: (...args: (number | bigint)[]) => Result, signature: string, values: Value[]) => {
		const numbers = values.map((value) => (typeof value === "object" ? addressOf(value) : value));
		const args = numbers.map((value, i) => (signature[i] === "i" ? value : BigInt(value)));
		return (): Result => {
			inUse.push(values);
			const result = run(...args);
			inUse.pop();
			return result;
		};
	};

	const names = Object.keys(FUNCTIONS) as FunctionName[];
	const natives = new Map(names.map((name) => [name, library.getFunction(name, typesOf(FUNCTIONS[name]))]));
	const prepare: OpenCl["prepare"] = (name, ...values) => {
		const call = withArguments(natives.get(name)!, FUNCTIONS[name], values);
		return () => check(name, call());
	};
	const functions = names.map((name) => [name, (...values: Value[]): void => prepare(name, ...values)()]);

	const creators = Object.entries(CREATORS).map(([name, signature]) => {
		const run = library.getPointerFunction(name, typesOf(`${signature}p`));
		const create = (...values: Value[]): bigint => {
			const code = new Int32Array(1);
			const handle = withArguments(run, signature, [...values, code])();
			check(name, code[0]!);
			return handle;
		};
		return [name, create];
	});

	const listOfOneText = (text: string): Uint8Array => {
		const bytes = asText("\0".repeat(8) + text);
		new DataView(bytes.buffer).setBigUint64(0, addressOf(bytes) + 8n, true);
		return bytes;
	};
	return { ...Object.fromEntries([...functions, ...creators]), prepare, listOfOneText } as OpenCl;
}

function typesOf(signature: string): NativeType[] {
	return Array.from(signature, (letter) => (letter === "i" ? "i32" : "u64"));
}

export function asText(text: string): Uint8Array {
	return new TextEncoder().encode(`${text}\0`);
}

export function readText(read: (size: number, into: Uint8Array) => void): string {
	const into = new Uint8Array(MAX_TEXT_BYTES);
	read(into.length, into);
	return new TextDecoder().decode(into.subarray(0, into.indexOf(0)));
}
