// The worker that runs a student's node, with stand-ins for the browser's globals.
import { afterEach, expect, test, vi } from "vitest";

afterEach(() => {
	vi.unstubAllGlobals();
});

test("a heartbeat is sent before the student's code runs, so that the page notices if it hangs", async () => {
	const page = new EventTarget();
	const postMessage = vi.fn();
	vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
	vi.stubGlobal("postMessage", postMessage);
	vi.stubGlobal("reportError", postMessage);

	// A static import would run before the stand-ins exist.
	await vi.importActual("../../../src/web/course/class/student-worker.ts");

	// Loading JavaScript redirects the console.
	vi.stubGlobal("console", { ...console });
	page.dispatchEvent(
		new MessageEvent("message", { data: { type: "function", code: 'throw new Error("it ran")', python: null } }),
	);
	await expect
		.poll(() => postMessage.mock.calls.flat())
		.toEqual([{ type: "loading" }, { type: "heartbeat" }, { type: "load-error", reason: "it ran" }]);
});
