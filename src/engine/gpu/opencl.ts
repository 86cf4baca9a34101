// A graphics card, through OpenCL 1.2: its memory, and the kernels that run on it.
import { cardName } from "../card-choice.ts";
import { GpuError } from "../engine.ts";
import { type DeviceInfo, remedyFor } from "./devices.ts";
import { KernelQueue, type Marker } from "./kernel-queue.ts";
import { asText, DriverError, loadOpenCl, type OpenCl, OUT_OF_HOST_MEMORY, readText } from "./opencl-calls.ts";

export type Buffer = bigint & { readonly kind: "buffer" };
/** A number is passed as a 32-bit integer. */
export type Argument = Buffer | number;

export interface Launch {
	readonly groups: number;
	readonly threads: number;
	/** The size of the kernel's last parameter, its local memory. */
	readonly localBytes: number;
}

export interface Program<Name extends string> {
	readonly source: string;
	readonly flags: string;
	readonly kernels: Readonly<Record<Name, Launch>>;
}

export interface CompiledProgram<Name extends string> {
	/** Starts a kernel after the earlier ones, and does not wait for it. */
	readonly start: (kernel: Name, ...args: Argument[]) => void;
	readonly release: () => void;
}

/** The kernels do not compile, or compute wrongly. Those of another format may work. */
export class KernelError extends GpuError {
	readonly symptom: string;

	constructor(card: Pick<DeviceInfo, "number" | "name">, symptom: string, remedy: string) {
		super(`${cardName(card)} ${symptom}: ${remedy}`);
		this.symptom = symptom;
	}
}

// Constants of the OpenCL specification.
const [READ_WRITE, BLOCKING, BUILD_LOG, EVENT_STATUS] = [1n, 1, 0x1183, 0x11d3];
const BUILD_FAILURE = -11;
const OUT_OF_CARD_MEMORY = new Set([-4, -61]);

/** A card that has not finished its queue in this time hangs. The slowest need a few seconds. */
const HANG_MS = 120_000;

/** A device stays open until the process ends. If its driver reports an error, a method throws GpuError. */
export class Device {
	readonly info: DeviceInfo;
	readonly #cl: OpenCl;
	readonly #context: bigint;
	readonly #queue: bigint;
	readonly #hangMs: number;
	readonly #kernels = new KernelQueue(() => this.#mark());
	/** A test, its proof and the proof's check all use the same program, which takes seconds to compile. */
	#latest: { readonly source: string; readonly program: bigint } | undefined;

	/** `timerScale` shortens the wait for a card that hangs, for tests. */
	constructor(info: DeviceInfo, timerScale = 1) {
		this.info = info;
		// A driver on the processor may wait for a core for any time. The parent notices if it hangs.
		this.#hangMs = info.isGpu ? HANG_MS * timerScale : Number.POSITIVE_INFINITY;
		this.#cl = loadOpenCl((error) => this.#explain(error));
		this.#context = this.#cl.clCreateContext(0, 1, BigUint64Array.of(info.id), 0, 0);
		this.#queue = this.#cl.clCreateCommandQueue(this.#context, info.id, 0);
	}

	allocate(bytes: number): Buffer {
		return this.#cl.clCreateBuffer(this.#context, READ_WRITE, bytes, 0) as Buffer;
	}

	free(buffer: Buffer): void {
		this.#cl.clReleaseMemObject(buffer);
	}

	/** Waits for the kernels that have been started, and then writes. */
	write(buffer: Buffer, from: ArrayBufferView): void {
		this.#kernels.finish();
		this.#cl.clEnqueueWriteBuffer(this.#queue, buffer, BLOCKING, 0, from.byteLength, from, 0, 0, 0);
	}

	/** Waits for the kernels that have been started, and then reads. */
	read<View extends ArrayBufferView>(buffer: Buffer, into: View): View {
		this.#kernels.finish();
		this.#cl.clEnqueueReadBuffer(this.#queue, buffer, BLOCKING, 0, into.byteLength, into, 0, 0, 0);
		return into;
	}

	compile<Name extends string>({ source, flags, kernels }: Program<Name>): CompiledProgram<Name> {
		const cl = this.#cl;
		if (this.#latest?.source !== source) {
			const program = this.#build(source, flags);
			// The driver keeps a program for as long as it has kernels.
			if (this.#latest !== undefined) cl.clReleaseProgram(this.#latest.program);
			this.#latest = { source, program };
		}

		const { program } = this.#latest;
		const compiled = new Map(
			Object.entries<Launch>(kernels).map(([name, launch]) => {
				const kernel = cl.clCreateKernel(program, asText(name));
				return [name, { kernel, start: this.#starter(kernel, launch) }];
			}),
		);
		return {
			start: (name, ...args) => compiled.get(name)!.start(args),
			release: () => {
				for (const { kernel } of compiled.values()) cl.clReleaseKernel(kernel);
			},
		};
	}

	#build(source: string, flags: string): bigint {
		const cl = this.#cl;
		const program = cl.clCreateProgramWithSource(this.#context, 1, cl.listOfOneText(source), 0);
		try {
			cl.clBuildProgram(program, 1, BigUint64Array.of(this.info.id), asText(flags), 0, 0);
			return program;
		} catch (cause) {
			const log = readText((size, into) => cl.clGetProgramBuildInfo(program, this.info.id, BUILD_LOG, size, into, 0));
			const reason = /^.*error.*$/im.exec(log)?.[0] ?? log.trim().split("\n")[0];
			throw reason ? this.#uncompiled(reason.trim()) : cause;
		}
	}

	/** A kernel remembers its arguments, so only those that differ from the last call's are set. */
	#starter(kernel: bigint, { groups, threads, localBytes }: Launch): (args: readonly Argument[]) => void {
		const cl = this.#cl;
		const [all, perGroup] = [BigUint64Array.of(BigInt(groups * threads)), BigUint64Array.of(BigInt(threads))];
		const enqueue = cl.prepare("clEnqueueNDRangeKernel", this.#queue, kernel, 1, 0, all, perGroup, 0, 0, 0);
		const value = new BigInt64Array(1);
		let previous: readonly Argument[] = [];

		return (args) => {
			if (previous.length === 0) cl.clSetKernelArg(kernel, args.length, localBytes, 0);
			for (const [index, argument] of args.entries()) {
				if (previous[index] === argument) continue;
				value[0] = BigInt(argument);
				cl.clSetKernelArg(kernel, index, typeof argument === "bigint" ? 8 : 4, value);
			}
			previous = args;

			enqueue();
			this.#kernels.add();
		};
	}

	#mark(): Marker {
		const created = new BigUint64Array(1);
		this.#cl.clEnqueueMarker(this.#queue, created);
		this.#cl.clFlush(this.#queue);

		const [event, status] = [created[0]!, new Int32Array(1)];
		const update = this.#cl.prepare("clGetEventInfo", event, EVENT_STATUS, status.byteLength, status, 0);
		return (waitedMs) => {
			// The status counts down to 0, and is negative after a failure.
			update();
			if (status[0]! > 0 && waitedMs > this.#hangMs) throw this.#stopped("it does not answer");
			if (status[0]! > 0) return false;

			this.#cl.clReleaseEvent(event);
			if (status[0]! < 0) throw this.#explain(new DriverError(status[0]!, "a kernel"));
			return true;
		};
	}

	#explain(error: DriverError): GpuError {
		const { code, message } = error;
		if (code === BUILD_FAILURE) return this.#uncompiled(message);
		if (OUT_OF_CARD_MEMORY.has(code)) {
			return this.#failure(`has too little free memory (${message}): end other programs on it, or omit --gpu`);
		}
		if (this.#queue === undefined || code === OUT_OF_HOST_MEMORY) {
			return this.#failure(`cannot be opened (${message}): ${remedyFor(error)}`);
		}

		return this.#stopped(message);
	}

	#uncompiled(reason: string): KernelError {
		return new KernelError(this.info, `cannot compile the kernels (${reason})`, "update its driver, or omit --gpu");
	}

	#stopped(reason: string): GpuError {
		const remedy = "check its power and cooling, and reload its driver; the work then continues from its last save";
		return this.#failure(`has stopped working (${reason}): ${remedy}`);
	}

	#failure(text: string): GpuError {
		return new GpuError(`${cardName(this.info)} ${text}`);
	}
}
