// A copy of a fixture, in which commands run as they would after an upgrade.
import { cpSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { DaemonProcess } from "../helpers/daemon-process.ts";
import type { TestBed } from "../helpers/test-bed.ts";

export class OldFolder {
	readonly path: string;
	readonly #bed: TestBed;

	constructor(bed: TestBed, fixture: string) {
		this.#bed = bed;
		this.path = bed.folder();
		cpSync(join(import.meta.dirname, fixture), this.path, { recursive: true });
	}

	start(line: string): DaemonProcess {
		return this.#bed.run(line.split(" "), { cwd: this.path });
	}

	/** Expects the exit code 0. */
	async run(line: string): Promise<DaemonProcess> {
		const command = this.start(line);
		expect((await command.ended).code, command.stderr).toBe(0);
		return command;
	}

	read(file: string): string {
		return readFileSync(join(this.path, file), "utf8");
	}

	write(file: string, text: string): void {
		writeFileSync(join(this.path, file), text);
	}

	resultsIn(file: string): object[] {
		return parseResults(this.read(file));
	}

	find(pattern: string): string[] {
		return globSync(pattern, { cwd: this.path });
	}
}

/** Leaves out the program's version, the system, and the checksum, which covers both. */
export function parseResults(text: string): object[] {
	return text
		.trim()
		.split("\n")
		.map((line) => {
			const { program, os: _os, checksum: _checksum, ...fields } = JSON.parse(line);
			return { ...fields, program: program?.name };
		});
}
