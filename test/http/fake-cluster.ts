// A fake cluster for tests of the dashboard. Commands change only its state, and are recorded.
import type { ClusterControl, ClusterState } from "../../src/http/contract.ts";

export class FakeCluster implements ClusterControl {
	readonly commands: string[] = [];
	#state: ClusterState;
	readonly #listeners = new Set<() => void>();

	constructor(nodes: readonly number[]) {
		this.#state = {
			nodes: nodes.map((id) => ({ id, pid: id, starts_at: null, ended_at: null })),
			delay_ms: 0,
			is_paused: false,
			under_way: null,
			cut: [],
		};
	}

	set(fields: Partial<ClusterState>): void {
		this.#state = { ...this.#state, ...fields };
		for (const listener of this.#listeners) listener();
	}

	state(): ClusterState {
		return this.#state;
	}

	onChange(listener: () => void): () => void {
		this.#listeners.add(listener);
		return () => this.#listeners.delete(listener);
	}

	delay(ms: number): void {
		this.commands.push(`delay ${ms}`);
		this.set({ delay_ms: ms });
	}

	pause(): void {
		this.commands.push("pause");
		this.set({ is_paused: true, under_way: 0 });
	}

	resume(): void {
		this.commands.push("resume");
		this.set({ is_paused: false, under_way: null });
	}

	step(): void {
		this.commands.push("step");
	}

	kill(node: number): boolean {
		this.commands.push(`kill ${node}`);
		this.#setPid(node, null);
		return true;
	}

	start(node: number): boolean {
		this.commands.push(`start ${node}`);
		this.#setPid(node, node);
		return true;
	}

	add(): boolean {
		this.commands.push("add");
		return true;
	}

	cut(one: number, other: number): boolean {
		this.commands.push(`cut ${one} ${other}`);
		this.set({ cut: [...this.#state.cut, [one, other]] });
		return true;
	}

	remove(): boolean {
		return false;
	}

	mend(one: number, other: number): boolean {
		this.commands.push(`mend ${one} ${other}`);
		const remaining = this.#state.cut.filter((pair) => pair.join() !== `${one},${other}`);
		const wasCut = remaining.length < this.#state.cut.length;
		this.set({ cut: remaining });
		return wasCut;
	}

	#setPid(node: number, pid: number | null): void {
		this.set({
			nodes: this.#state.nodes.map((member) =>
				member.id === node ? { ...member, pid, ended_at: pid === null ? Date.now() / 1_000 : null } : member,
			),
		});
	}
}
