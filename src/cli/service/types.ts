// What a command declares in order to run as a service.
import type { Options } from "../../daemon/config/reading.ts";
import type { ServiceKind } from "./manager.ts";

export interface Service {
	readonly kind: ServiceKind;
	/** The command's name and its positional arguments. */
	readonly command: readonly string[];
	readonly options: Options;
	/** Where it keeps its data. */
	readonly folder?: string;
	/** Where a node keeps its key. */
	readonly nodeFolder?: string;
	/** The values of --program. */
	readonly programs?: readonly string[];
	/** The absolute paths of the files without which its options cannot be read. */
	readonly files?: readonly string[];
	/** The priority of its compute processes, if it has any. */
	readonly nice?: number;
}

/** A command calls this once it has all that it needs to run, and when its node has left. */
export type OnState = (state: "running" | "left") => void;

export type Run = (onState: OnState) => Promise<void>;
