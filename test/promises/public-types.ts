// The types that other programs depend on. declarations.ts lists everything that can be reached
// from here.
import type { WorkStatus } from "../../src/cli/work/status-file.ts";
import type { ClusterState } from "../../src/http/contract.ts";
import type { LogEntry, SeenFinds } from "../../src/status/observations.ts";
import type { NodeState } from "../../src/status/node-state.ts";
import type { NodeEvents } from "../../src/library/node.ts";
import type { Respond, Routine } from "../../src/protocol/respond.ts";

export * as engine from "../../src/library/engine.ts";
export * as node from "../../src/library/node.ts";
export * as protocol from "../../src/library/protocol.ts";
export * as simulation from "../../src/library/simulation.ts";
export * as respond from "../../src/protocol/respond.ts";

export declare const http: { state: NodeState; message_log: LogEntry; finds: SeenFinds; cluster: ClusterState };
export declare const events: NodeEvents;
export declare const statusFile: WorkStatus;
export declare function respondFile(respond: Respond, routine: Routine): void;
