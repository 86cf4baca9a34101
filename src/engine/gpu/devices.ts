// Lists the devices of all OpenCL drivers, each card once, and says why a card may be missing.
import { accessSync, constants, globSync } from "node:fs";
import { attempt } from "../../common/attempt.ts";
import { type Card, GpuError } from "../engine.ts";
import { DriverError, loadOpenCl, type OpenCl, OUT_OF_HOST_MEMORY, readText } from "./opencl-calls.ts";

export interface DeviceInfo extends Omit<Card, "maxExponent"> {
	readonly id: bigint;
	/** Whose compiler the driver has. Mesa counts as "other", on any card. */
	readonly vendor: "nvidia" | "amd" | "other";
	readonly hasDoubles: boolean;
	readonly hasLongAtomics: boolean;
	/** The limits of a work-group. */
	readonly localBytes: number;
	readonly maxThreads: number;
}

// Constants of the OpenCL specification, and of its extensions.
const DEVICE = { type: 0x1000, name: 0x102b, driver: 0x102d, extensions: 0x1030, amdBoard: 0x4038 };
const HARDWARE = { units: 0x1002, threads: 0x1004, memory: 0x101f, local: 0x1023, doubles: 0x1032, unified: 0x1035 };
const PCI = { standard: 0x410f, nvidiaBus: 0x4008, nvidiaSlot: 0x4009, nvidiaDomain: 0x400a, amdTopology: 0x4037 };
const [ALL_TYPES, GPU_TYPE, PLATFORM_NAME] = [0xffffffffn, 4, 0x0902];
/** AMD reports 256, but allows this many if a kernel asks for them. */
const AMD_MAX_THREADS = 1024;
const MAX_HANDLES = 64;

/** The files through which Linux's drivers reach a card. */
const DEVICE_FILES = ["/dev/nvidia{ctl,-uvm,[0-9]*}", "/dev/kfd", "/dev/dri/renderD*"];
const ACCESS_REMEDY = "add this user to the groups render and video, and end any program that has reserved the card";
const NO_DRIVER =
	"OpenCL has no driver for a card: install it; in a container with an NVIDIA card, write libnvidia-opencl.so.1 into /etc/OpenCL/vendors/nvidia.icd";

type Offer = Omit<DeviceInfo, "number" | "part" | "whyNoOthers"> & { readonly platform: bigint };

/** Lists discrete cards, then integrated ones, then drivers on the processor. Throws GpuError if there is none. */
export function listDevices(): DeviceInfo[] {
	const cl = loadOpenCl();
	const obstacles = closedDeviceFile();
	const offered = explained("OpenCL", obstacles, () => handles(cl.clGetPlatformIDs)).flatMap((platform) => {
		const name = attempt(() => readText((...into) => cl.clGetPlatformInfo(platform, PLATFORM_NAME, ...into, 0)), "");
		return explained(`the OpenCL driver "${name}"`, obstacles, () => {
			const ids = handles((...list) => cl.clGetDeviceIDs(platform, ALL_TYPES, ...list));
			const devices = ids.map((id) => ({ ...describe(cl, id), platform }));
			if (devices.length === 0) obstacles.push(whyEmpty(name));
			return devices;
		});
	});

	const whyNoOthers = obstacles.join("; ") || (offered.some(({ isGpu }) => isGpu) ? undefined : NO_DRIVER);
	if (offered.length === 0) throw new GpuError(whyNoOthers);

	const place = ({ isGpu, isIntegrated }: Offer): number => (isGpu ? Number(isIntegrated) : 2);
	const devices = eachCardOnce(offered).toSorted((a, b) => place(a) - place(b));
	return devices.map((device, number) => {
		const part = devices.slice(0, number).filter((other) => hasSameAddress(other, device)).length;
		return { ...device, number, part, whyNoOthers };
	});
}

/** What to do about a driver's error while it lists or opens a card. */
export function remedyFor({ code }: DriverError): string {
	if (code !== OUT_OF_HOST_MEMORY) return ACCESS_REMEDY;
	return `${ACCESS_REMEDY}; AMD's driver also reports this if its version does not support the card, or if RAM is short`;
}

/** Returns an empty list if the driver fails, and adds that to `obstacles`. */
function explained<Item>(subject: string, obstacles: string[], list: () => Item[]): Item[] {
	try {
		return list();
	} catch (error) {
		if (!(error instanceof DriverError)) throw error;
		obstacles.push(`${subject} has failed (${error.message}): ${remedyFor(error)}`);
		return [];
	}
}

/** A driver that may not open its card reports nothing, as if it were not installed. */
function closedDeviceFile(): string[] {
	const isOpen = (file: string): boolean =>
		attempt(() => accessSync(file, constants.R_OK | constants.W_OK) ?? true, false);
	const closed = globSync(DEVICE_FILES).find((file) => !isOpen(file));
	return closed === undefined ? [] : [`this user has no access to ${closed}: ${ACCESS_REMEDY}`];
}

function whyEmpty(platformName: string): string {
	const remedy =
		/rusticl/i.test(platformName) && !process.env["RUSTICL_ENABLE"]
			? "set RUSTICL_ENABLE to radeonsi for AMD, iris for Intel, or nouveau for NVIDIA"
			: "check that it supports the card, that its kernel module is loaded, and that a container or job has the card";
	return `the OpenCL driver "${platformName}" offers no device: ${remedy}`;
}

/**
 * Of two drivers for one card, this takes the card maker's own, or else the one with doubles. The parts into which one
 * driver has divided a card have the same address, and all count.
 */
function eachCardOnce(offered: readonly Offer[]): Offer[] {
	const rank = ({ vendor, hasDoubles }: Offer): number => 2 * Number(vendor === "other") + Number(!hasDoubles);
	const ranked = offered.toSorted((a, b) => rank(a) - rank(b));
	const driverOf = (device: Offer): bigint | undefined =>
		ranked.find((other) => other.id === device.id || hasSameAddress(other, device))?.platform;
	return offered.filter(
		(device) => driverOf(device) === device.platform && offered.find(({ id }) => id === device.id) === device,
	);
}

function hasSameAddress(a: Offer, b: Offer): boolean {
	return a.pciAddress !== undefined && a.pciAddress === b.pciAddress;
}

function describe(cl: OpenCl, id: bigint): Omit<Offer, "platform"> {
	const text = (what: number): string => readText((size, into) => cl.clGetDeviceInfo(id, what, size, into, 0)).trim();
	const numbers = (what: number): Uint32Array => {
		const into = new Uint32Array(6);
		cl.clGetDeviceInfo(id, what, into.byteLength, into, 0);
		return into;
	};
	// A driver may refuse a query about a feature that it lacks, or one that OpenCL 2 has deprecated.
	const has = (what: number): boolean => attempt(() => numbers(what)[0], 0) !== 0;

	const extensions = text(DEVICE.extensions).split(" ");
	const isAmd = extensions.includes("cl_amd_device_attribute_query");
	const vendor = extensions.includes("cl_nv_compiler_options") ? "nvidia" : isAmd ? "amd" : "other";
	const isGpu = (numbers(DEVICE.type)[0]! & GPU_TYPE) !== 0;
	// AMD's name for a device is that of its architecture, such as gfx1030.
	const board = isAmd ? attempt(() => text(DEVICE.amdBoard), "") : "";
	return {
		id,
		name: [board, text(DEVICE.name)].filter(Boolean).join(", "),
		pciAddress: attempt(
			() => pciAddressOf(extensions.includes("cl_khr_pci_bus_info") ? "other" : vendor, numbers),
			undefined,
		),
		driver: text(DEVICE.driver),
		isGpu,
		isIntegrated: isGpu && has(HARDWARE.unified),
		units: numbers(HARDWARE.units)[0]!,
		memoryBytes: Number(new BigUint64Array(numbers(HARDWARE.memory).buffer)[0]),
		vendor,
		hasDoubles: has(HARDWARE.doubles),
		hasLongAtomics: extensions.includes("cl_khr_int64_base_atomics"),
		localBytes: numbers(HARDWARE.local)[0]!,
		maxThreads: isAmd ? AMD_MAX_THREADS : numbers(HARDWARE.threads)[0]!,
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
