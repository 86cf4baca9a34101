// Lets a test control the engine's clock, until vi.restoreAllMocks().
import { vi } from "vitest";

export function setClock(ms: () => number): void {
	vi.spyOn(process, "uptime").mockImplementation(() => ms() / 1_000);
}
