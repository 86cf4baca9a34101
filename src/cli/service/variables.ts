// A service does not inherit the shell's environment. So the variables that a card's driver or a
// proxy needs are stored at its installation, and set at each start. The address of a proxy may hold
// a password, so they are in a file that only its owner can read, and not in the service's definition.
import { attempt } from "../../common/attempt.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { readTextSync } from "../../platform/locked-files.ts";
import { rmSync } from "../../platform/retrying-files.ts";
import { OWNER_ONLY } from "./manager.ts";
import type { Report } from "./report.ts";

export type Variables = Readonly<Record<string, string>>;

/** Prefixes: those of the dynamic linker, of OpenCL, of each maker's drivers, and of the programs. */
const FOR_CARDS = [
	/^(LD_LIBRARY_PATH|LD_PRELOAD|DYLD_)/,
	/^(OCL_|OPENCL_|CL_|POCL_|RUSTICL_|MESA_|DRI_PRIME|GPU_)/,
	/^(CUDA_|NVIDIA_|__NV_)/,
	/^(AMD_|ROC_|ROCM_|ROCR_|HSA_|HIP_)/,
	/^(ONEAPI_|ZE_|NEO_|NEOReadDebugKeys|IGC_|OverrideDefaultFP64Settings)/,
	/^(PRMERS_|AEVUM_)/,
];
/** Accounts of a maker's other products have the same prefixes. */
const CREDENTIAL = /_KEY|TOKEN|SECRET|PASSWORD/i;
const PROXY = /^(https?|all)_proxy$/i;
const PROXY_EXCEPTIONS = /^no_proxy$/i;
/** A proxy may have its own certificates, and --hours depends on the time zone. */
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

/** The names of the variables for a card or a proxy that this environment has, and a service lacks. */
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

/** A variable that the service manager has set stays. This program itself always sets no_proxy. */
export function restoreVariables(file: string): void {
	const stored: Variables = attempt(() => Object(JSON.parse(readTextSync(file))), {});
	for (const [name, value] of Object.entries(stored)) {
		if (process.env[name] === undefined || PROXY_EXCEPTIONS.test(name)) process.env[name] = value;
	}
}
