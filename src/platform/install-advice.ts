// Advice on restoring a missing part of the program, which differs between a git clone and an installed package.
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const isClone = (): boolean => existsSync(`${ROOT}src/build`);

export function howToBuild(): string {
	return isClone() ? `run \`npm run build\` in ${ROOT}` : "reinstall gimps-node";
}

export function howToInstallOptionalPackages(): string {
	return isClone()
		? `run \`npm install --include=optional\` and \`npm run build\` in ${ROOT}`
		: "reinstall gimps-node, adding --include=optional to the npm install command";
}
