// What a release stored in a visitor's browser: an export of its IndexedDB, with bytes in base64.
import { readFileSync } from "node:fs";

const exportOf = (release: string): string =>
	readFileSync(new URL(`${release}-browser/storage.json`, import.meta.url), "utf8");

/** An expression that writes it into an empty IndexedDB, in a browser or here. */
export const importScript = (release: string): string => `(async () => {
	const withBytes = (_, value) => (value?.$bytes === undefined ? value : Uint8Array.from(atob(value.$bytes), (byte) => byte.charCodeAt(0)));
	const [{ name, version, stores }] = JSON.parse(${JSON.stringify(exportOf(release))}, withBytes).databases;
	const request = indexedDB.open(name, version);
	request.onupgradeneeded = () => {
		for (const [storeName, rows] of Object.entries(stores)) {
			const store = request.result.createObjectStore(storeName);
			for (const { key, value } of rows) store.put(value, key);
		}
	};
	await new Promise((resolve) => (request.onsuccess = resolve));
	request.result.close();
})()`;

/** The id of the node of 0.1.0. */
export const VISITOR_ID = 5_480_553_496_313_570;
