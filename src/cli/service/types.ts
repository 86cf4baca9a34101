// The types with which a command (run, join, work or dht) describes itself to service.ts, so that --service can install
// it as a system service.
import type { Options } from "../../options/reading.ts";
import type { ServiceKind } from "./manager.ts";

export interface Service {
	readonly kind: ServiceKind;
	/** The command's name and its positional arguments. */
	readonly command: readonly string[];
	readonly options: Options;
	/** The options that the command has stored itself, and that the service's definition therefore leaves out. */
	readonly omitted?: readonly string[];
	/** The service's data folder. */
	readonly folder?: string;
	/** Where a node keeps its key. */
	readonly nodeFolder?: string;
	/** Whether it has --gpu or --program, and so needs the variables of the cards' drivers. */
	readonly hasCards?: boolean;
	/** The values of --program. */
	readonly programs?: readonly string[];
	readonly programFolder?: string | undefined;
	/** The absolute paths of the files that are needed to read the options, such as the --config file. */
	readonly files?: readonly string[];
	/** The priority of the service's compute processes, if it has any. */
	readonly nice?: number;
}

/** A command calls this with "running" once it has started, and with "left" when its node has left the search. */
export type OnState = (state: "running" | "left") => void;

export type Run = (onState: OnState) => Promise<void>;
