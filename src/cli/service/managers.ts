// Selects the service manager for this operating system (systemd, launchd or the Windows Task Scheduler), for
// --service, `remove-service` and `status`.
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

/**
 * Returns the data folder of this user's service; undefined if there is no such service, or the user has no home
 * folder.
 */
export function folderOfService(kind: ServiceKind): string | undefined {
	return attempt(() => readReport(managerOf(kind).reportFile)?.folder, undefined);
}
