// A service does not inherit the shell's environment. So the variables that a GPU driver or a proxy needs are stored at
// its installation, and set at each start. The address of a proxy may hold a password, so they are in a file that only
// its owner can read, and not in the service's definition.
import { attempt } from "../../common/attempt.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { readTextSync } from "../../platform/locked-files.ts";
import { rmSync } from "../../platform/retrying-files.ts";
import { OWNER_ONLY } from "./manager.ts";
import type { Report } from "./report.ts";

export type Variables = Readonly<Record<string, string>>;

/** The variables that GPU programs need, by prefix: dynamic linker, OpenCL, vendor drivers, and the programs' own. */
const FOR_CARDS = [
	/^(LD_LIBRARY_PATH|LD_PRELOAD|DYLD_)/,
	/^(OCL_|OPENCL_|CL_|POCL_|RUSTICL_|MESA_|DRI_PRIME|GPU_)/,
	/^(CUDA_|NVIDIA_|__NV_)/,
	/^(AMD_|ROC_|ROCM_|ROCR_|HSA_|HIP_)/,
	/^(ONEAPI_|ZE_|NEO_|NEOReadDebugKeys|IGC_|OverrideDefaultFP64Settings)/,
	/^(PRMERS_|AEVUM_)/,
];
/** Excludes credentials for a GPU vendor's other products, which share the prefixes in FOR_CARDS. */
const CREDENTIAL = /_KEY|TOKEN|SECRET|PASSWORD/i;
const PROXY = /^(https?|all)_proxy$/i;
const PROXY_EXCEPTIONS = /^no_proxy$/i;
/** Variables that every service gets: a proxy may have its own certificates, and --hours depends on the time zone. */
const FOR_ALL = /^(SSL_CERT_FILE|SSL_CERT_DIR|REQUESTS_CA_BUNDLE|CURL_CA_BUNDLE|TZ)$/;

export function neededVariables(environment: NodeJS.ProcessEnv, { hasCards }: { hasCards: boolean }): Variables {
	const given = Object.entries(environment).filter((entry): entry is [string, string] => entry[1] !== undefined);
	const hasProxy = given.some(([name]) => PROXY.test(name));
	const isNeeded = (name: string): boolean => {
		if (PROXY.test(name) || FOR_ALL.test(name)) return true;
		if (PROXY_EXCEPTIONS.test(name)) return hasProxy;
		return hasCards && FOR_CARDS.some((pattern) => pattern.test(name)) && !CREDENTIAL.test(name);
	};
	return Object.fromEntries(given.filter(([name]) => isNeeded(name)));
}

/** The names of the GPU and proxy variables that this environment has and the service lacks. */
export function lackingVariables(environment: NodeJS.ProcessEnv, { hasCards = false, variables }: Report): string[] {
	const names = Object.keys(neededVariables(environment, { hasCards }));
	return names.filter(
		(name) => variables?.includes(name) === false && !FOR_ALL.test(name) && !PROXY_EXCEPTIONS.test(name),
	);
}

export function variablesFileOf(reportFile: string): string {
	return reportFile.replace(/service\.json$/, "variables.json");
}

export function storeVariables(file: string, variables: Variables): void {
	if (Object.keys(variables).length === 0) rmSync(file, { force: true });
	else writeAtomicallySync(file, `${JSON.stringify(variables, null, "\t")}\n`, { mode: OWNER_ONLY });
}

/**
 * Sets the stored variables unless the service manager has set them. no_proxy is overwritten, since main.ts always sets
 * it.
 */
export function restoreVariables(file: string): void {
	const stored: Variables = attempt(() => Object(JSON.parse(readTextSync(file))), {});
	for (const [name, value] of Object.entries(stored)) {
		if (process.env[name] === undefined || PROXY_EXCEPTIONS.test(name)) process.env[name] = value;
	}
}
