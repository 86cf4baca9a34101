// A fake cluster for tests of the dashboard. Commands change only its state, and are recorded.
import type { ClusterControl, ClusterState } from "../../src/http/contract.ts";

export class FakeCluster implements ClusterControl {
	readonly told: string[] = [];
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
		this.told.push(`delay ${ms}`);
		this.set({ delay_ms: ms });
	}

	pause(): void {
		this.told.push("pause");
		this.set({ is_paused: true, under_way: 0 });
	}

	resume(): void {
		this.told.push("resume");
		this.set({ is_paused: false, under_way: null });
	}

	step(): void {
		this.told.push("step");
	}

	kill(node: number): boolean {
		this.told.push(`kill ${node}`);
		this.#put(node, null);
		return true;
	}

	start(node: number): boolean {
		this.told.push(`start ${node}`);
		this.#put(node, node);
		return true;
	}

	add(): boolean {
		this.told.push("add");
		return true;
	}

	cut(one: number, other: number): boolean {
		this.told.push(`cut ${one} ${other}`);
		this.set({ cut: [...this.#state.cut, [one, other]] });
		return true;
	}

	mend(one: number, other: number): boolean {
		this.told.push(`mend ${one} ${other}`);
		const left = this.#state.cut.filter((pair) => pair.join() !== `${one},${other}`);
		const wasCut = left.length < this.#state.cut.length;
		this.set({ cut: left });
		return wasCut;
	}

	#put(node: number, pid: number | null): void {
		this.set({
			nodes: this.#state.nodes.map((member) =>
				member.id === node ? { ...member, pid, ended_at: pid === null ? Date.now() / 1_000 : null } : member,
			),
		});
	}
}
