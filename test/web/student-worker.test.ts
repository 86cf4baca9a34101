// The worker that runs a student's node, with stand-ins for the browser's globals.
import { afterEach, expect, test, vi } from "vitest";

afterEach(() => {
	vi.useRealTimers();
	vi.unstubAllGlobals();
});

test("the first heartbeat is sent at once, so that the page notices a function that hangs on its first message", async () => {
	const page = new EventTarget();
	const postMessage = vi.fn();
	class EngineWorker extends EventTarget {
		postMessage(): void {}
	}
	vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
	vi.stubGlobal("postMessage", postMessage);
	vi.stubGlobal("Worker", EngineWorker);
	// A static import would run before the stand-ins exist.
	await vi.importActual("../../src/web/join/student-worker.ts");
	vi.useFakeTimers();
	page.dispatchEvent(new MessageEvent("message", { data: { type: "start", id: 5002, caller: 4999, peers: [5001], kernel: null } }));
	expect(postMessage).toHaveBeenNthCalledWith(1, { type: "heartbeat" });
});
