import { expect, test } from "vitest";
import { neededVariables } from "../../../src/cli/service/variables.ts";

test("a service gets the variables of its cards and its proxy, and no others", () => {
	const ofCards = { LD_LIBRARY_PATH: "/opt/rocm/lib", HSA_OVERRIDE_GFX_VERSION: "10.3.0", CUDA_VISIBLE_DEVICES: "" };
	const ofProxy = { https_proxy: "http://ann:secret@proxy:3128", NO_PROXY: "localhost" };
	const others = { NVIDIA_API_KEY: "secret", GITHUB_TOKEN: "secret", HOME: "/home/ann" };
	expect(neededVariables({ ...ofCards, ...ofProxy, ...others }, { hasCards: true })).toEqual({
		...ofCards,
		...ofProxy,
	});
	expect(neededVariables({ ...ofCards, no_proxy: "localhost" }, { hasCards: false })).toEqual({});
});
