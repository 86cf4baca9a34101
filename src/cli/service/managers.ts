// Chooses the service manager of this system.
import { attempt } from "../../common/attempt.ts";
import { launchdService } from "./launchd.ts";
import type { ServiceKind, ServiceManager } from "./manager.ts";
import { readReport } from "./report.ts";
import { systemdService } from "./systemd.ts";
import { scheduledTask } from "./task-scheduler.ts";

export function managerOf(kind: ServiceKind): ServiceManager {
	if (process.platform === "win32") return scheduledTask(kind);
	return process.platform === "darwin" ? launchdService(kind) : systemdService(kind);
}

/** Where this user's service keeps its data. A user without a home folder has no service. */
export function folderOfService(kind: ServiceKind): string | undefined {
	return attempt(() => readReport(managerOf(kind).reportFile)?.folder, undefined);
}
