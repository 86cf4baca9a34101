// Lists the devices of all OpenCL drivers, each card once, and says why there is none or why one is unusable.
import { accessSync, constants, globSync } from "node:fs";
import { attempt } from "../../common/attempt.ts";
import { type Card, GpuError } from "../engine.ts";
import { loadOpenCl, type OpenCl, readText } from "./opencl-calls.ts";

export interface DeviceInfo extends Card {
	readonly id: bigint;
	/** Whose compiler the driver has. Mesa counts as "other", on any card. */
	readonly vendor: "nvidia" | "amd" | "other";
	/** The limits of a work-group. */
	readonly localBytes: number;
	readonly maxThreads: number;
}

// Constants of the OpenCL specification, and of its extensions.
const DEVICE = { type: 0x1000, threads: 0x1004, local: 0x1023, name: 0x102b, driver: 0x102d, extensions: 0x1030 };
const [ALL_TYPES, GPU_TYPE, DOUBLES] = [0xffffffffn, 4, 0x1032];
const PCI = { standard: 0x410f, nvidiaBus: 0x4008, nvidiaSlot: 0x4009, nvidiaDomain: 0x400a, amdTopology: 0x4037 };
/** AMD reports 256, but allows this many if a kernel asks for them. */
const AMD_MAX_THREADS = 1024;
const MAX_HANDLES = 64;

/** The files through which Linux's drivers reach a card. */
const DEVICE_FILES = ["/dev/nvidia{ctl,-uvm,[0-9]*}", "/dev/kfd", "/dev/dri/renderD*"];
export const ACCESS_REMEDY =
	"add this user to the groups render and video, and end any program that has reserved the card";
const NO_DRIVER =
	"OpenCL has no driver for a card: install it; in a container with an NVIDIA card, write libnvidia-opencl.so.1 into /etc/OpenCL/vendors/nvidia.icd";
const NO_DOUBLES = "has no doubles: with Mesa, set RUSTICL_FEATURES=fp64; otherwise run PRPLL with --program";

/** Throws GpuError if there is no device at all. */
export function listDevices(): DeviceInfo[] {
	const cl = loadOpenCl();
	const platforms = attempt(() => handles(cl.clGetPlatformIDs), []);
	const devicesOf = (platform: bigint) =>
		handles((...list) => cl.clGetDeviceIDs(platform, ALL_TYPES, ...list)).map((id) => ({
			...describe(cl, id),
			platform,
		}));
	const offered = platforms.flatMap((platform) => attempt(() => devicesOf(platform), []));
	if (offered.length === 0) throw new GpuError(whyNoCard());

	// Of two drivers for one card, we take the usable one, and then the card maker's own. The parts into which one driver
	// has divided a card have the same address, and all count.
	const rank = ({ problem, vendor }: Offer): number => 2 * Number(problem !== undefined) + Number(vendor === "other");
	const ranked = offered.toSorted((a, b) => rank(a) - rank(b));
	const isSameCard = (a: Offer, b: Offer): boolean =>
		a.id === b.id || (a.pciAddress !== undefined && a.pciAddress === b.pciAddress && a.platform !== b.platform);
	return offered
		.filter((device) => ranked.find((other) => isSameCard(other, device)) === device)
		.toSorted((a, b) => Number(b.isGpu) - Number(a.isGpu))
		.map((device, number) => ({ ...device, number }));
}

/** The part of a device's description that can be sent to another process. */
export function cardOf({ number, name, pciAddress, driver, isGpu, problem }: DeviceInfo): Card {
	return { number, name, pciAddress, driver, isGpu, problem };
}

type Offer = Omit<DeviceInfo, "number"> & { readonly platform: bigint };

/** A driver that may not open its card reports nothing, as if it were not installed. */
function whyNoCard(): string {
	const isOpen = (file: string): boolean =>
		attempt(() => accessSync(file, constants.R_OK | constants.W_OK) ?? true, false);
	const closed = globSync(DEVICE_FILES).find((file) => !isOpen(file));
	return closed === undefined ? NO_DRIVER : `this user has no access to ${closed}: ${ACCESS_REMEDY}`;
}

function describe(cl: OpenCl, id: bigint): Omit<DeviceInfo, "number"> {
	const text = (what: number): string => readText((size, into) => cl.clGetDeviceInfo(id, what, size, into, 0)).trim();
	const numbers = (what: number): Uint32Array => {
		const into = new Uint32Array(6);
		cl.clGetDeviceInfo(id, what, into.byteLength, into, 0);
		return into;
	};

	const extensions = text(DEVICE.extensions).split(" ");
	const isAmd = extensions.includes("cl_amd_device_attribute_query");
	const vendor = extensions.includes("cl_nv_compiler_options") ? "nvidia" : isAmd ? "amd" : "other";
	return {
		id,
		name: text(DEVICE.name),
		pciAddress: attempt(
			() => pciAddressOf(extensions.includes("cl_khr_pci_bus_info") ? "other" : vendor, numbers),
			undefined,
		),
		driver: text(DEVICE.driver),
		isGpu: (numbers(DEVICE.type)[0]! & GPU_TYPE) !== 0,
		problem: attempt(() => numbers(DOUBLES)[0], 0) === 0 ? NO_DOUBLES : undefined,
		vendor,
		localBytes: numbers(DEVICE.local)[0]!,
		maxThreads: isAmd ? AMD_MAX_THREADS : numbers(DEVICE.threads)[0]!,
	};
}

/** Throws if the driver does not tell. NVIDIA and AMD had their own queries before there was a standard one. */
function pciAddressOf(vendor: DeviceInfo["vendor"], numbers: (what: number) => Uint32Array): string {
	const format = ([domain = 0, bus = 0, device = 0, part = 0]: Iterable<number>): string =>
		`${hex(domain, 4)}:${hex(bus, 2)}:${hex(device, 2)}.${part}`;
	if (vendor === "other") return format(numbers(PCI.standard));
	if (vendor === "amd") return format([0, ...new Uint8Array(numbers(PCI.amdTopology).buffer, 21)]);

	const slot = numbers(PCI.nvidiaSlot)[0]!;
	return format([numbers(PCI.nvidiaDomain)[0]!, numbers(PCI.nvidiaBus)[0]!, slot >> 3, slot & 7]);
}

function hex(value: number, digits: number): string {
	return value.toString(16).padStart(digits, "0");
}

function handles(list: (count: number, into: BigUint64Array, found: Uint32Array) => void): bigint[] {
	const [into, found] = [new BigUint64Array(MAX_HANDLES), new Uint32Array(1)];
	list(MAX_HANDLES, into, found);
	return [...into.subarray(0, found[0])];
}
