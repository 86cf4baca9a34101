// Finds the last correct one of the "residues" (intermediate values) that a probable-prime test has stored for its
// proof. If the proof has failed or the saves (checkpoint files) are lost, prover.ts resumes the test from there
// instead of from the start.
//
// Let r(0) = 3, r(1), ..., r(n) be the stored residues, s squarings apart. Each must be the one before it to the power
// 2^s, and so for any range of them:
//     (r(a) ... r(b-1))^(2^s) = r(a+1) ... r(b)
// That takes only s squarings, however long the range is. A binary search finds the first residue that is wrong, and it
// is computed again from the one before it. If the next one follows from the new one, only the stored copy was wrong,
// and the search goes on. Otherwise the test itself went wrong there, and must continue from that point.
//
// After each step the test's save is replaced. It holds the last residue that is known to be right, and the position of
// the search, so no restart can return to the unconfirmed result.
import { hash } from "node:crypto";
import { join } from "node:path";
import { explainIfRefused } from "../../platform/file-error.ts";
import { assertIntact, withChecksum } from "../checksums.ts";
import type { History } from "../engine.ts";
import { pauseUnlessAborted } from "../host/thread-task.ts";
import { isZero, smallResidue } from "../integers/residue-bytes.ts";
import type { AuditState, Save } from "../saves/save.ts";
import { SaveStore } from "../saves/saves.ts";
import { StageSave } from "../saves/stage-save.ts";
import type { WorkContext } from "../sequence/sequence-run.ts";
import { randomShift, shifted } from "../sequence/shifts.ts";
import type { Digits, Squarer } from "../squaring/squarer.ts";
import { squareChecked } from "./checked-squarings.ts";
import type { ResidueStore } from "./residue-store.ts";

const NO_HISTORY: History = { seconds: 0, errors: 0, roundOff: 0 };

/** Returns a save at iteration 0 that makes the test audit its stored proof residues before it continues. */
export function saveBeforeAudit(exponent: number, history = NO_HISTORY): Save {
	return saveAt(exponent, 0, smallResidue(3, exponent), history, {});
}

function saveAt(exponent: number, iteration: number, residue: Uint8Array, history: History, audit?: AuditState): Save {
	const point = shifted({ iteration, shift: randomShift(exponent), residue }, exponent);
	return { iterations: exponent, history, state: { kind: "PRP", exponent, current: point, verified: point, audit } };
}

export class ResidueAudit {
	readonly #exponent: number;
	readonly #residues: ResidueStore;
	readonly #context: WorkContext;
	/** The iterations of the stored residues, starting with 0. */
	readonly #points: readonly number[];

	/** Only the residues up to `lastIteration` are used. */
	constructor(exponent: number, residues: ResidueStore, lastIteration: number, context: WorkContext) {
		this.#exponent = exponent;
		this.#residues = residues;
		this.#context = context;
		this.#points = [...new Set([0, ...residues.points])].filter((point) => point <= lastIteration);
	}

	/** Continues the audit that `save` describes, and returns the save from which the test continues. */
	async run(save: Save, store: SaveStore): Promise<Save> {
		const { onWarning } = this.#context;
		while (save.state.audit !== undefined) {
			save = await this.#step(save, save.state.audit);
			await this.#residues.write();
			const refusal = (await explainIfRefused(this.#residues.flush())) ?? (await explainIfRefused(store.write(save)));
			if (refusal !== undefined) onWarning(`M${this.#exponent}: cannot save: ${refusal}`, "save-failed");
		}
		return save;
	}

	/** Computes a stored residue again from the one before it. Returns false if that is damaged too. */
	async recompute(iteration: number): Promise<boolean> {
		const previous = this.#points.findLast((point) => point < iteration)!;
		const start = await this.#read(previous);
		if (start === undefined) return false;

		this.#residues.add(iteration, await this.#square(start, iteration - previous));
		this.#context.onWarning(`M${this.#exponent}: the stored residue of iteration ${iteration} was recomputed`);
		return true;
	}

	async #step(save: Save, { wrongAt, isRepaired }: AuditState): Promise<Save> {
		const points = this.#points;
		const good = points.indexOf(save.state.current.iteration);
		const bad = points.indexOf(wrongAt ?? -1);
		const last = points.length - 1;
		const stay = (audit?: AuditState): Save => ({ ...save, state: { ...save.state, audit } });
		const moveTo = async (index: number, audit: AuditState): Promise<Save> => {
			const residue = await this.#read(points[index]!);
			return residue === undefined ? stay() : saveAt(this.#exponent, points[index]!, residue, save.history, audit);
		};

		if (good < 0 || good === last) return stay();
		if (isRepaired === true) return (await this.#holds(good, good + 1)) ? moveTo(good + 1, {}) : stay();
		if (bad === good + 1) return (await this.recompute(points[bad]!)) ? moveTo(bad, { isRepaired: true }) : stay();

		const end = bad < 0 ? last : Math.floor((good + bad) / 2);
		return (await this.#holds(good, end)) ? moveTo(end, { wrongAt }) : stay({ wrongAt: points[end] });
	}

	/** Whether the stored residues from index `first` to `last` satisfy the product equation in the file header. */
	async #holds(first: number, last: number): Promise<boolean> {
		const { squarers, signal } = this.#context;
		const points = this.#points.slice(first, last + 1);
		const span = Math.max(...points.slice(1).map((point, i) => point - points[i]!));
		const squarer = await squarers.fastest(this.#exponent, { pause: pauseUnlessAborted(signal) });
		const save = new StageSave(
			join(this.#residues.folder, `audit-${points[0]}-${points.at(-1)}.stage`),
			squarer,
			this.#context,
		);
		const products = await this.#multiply(points, span, squarer, save).finally(() => squarer.close());
		const holds =
			products !== undefined &&
			!isZero(products.right) &&
			Buffer.compare(await this.#square(products.left, span), products.right) === 0;

		await save.remove();
		return holds;
	}

	/**
	 * Returns the two products that #holds() compares (all residues but the last, and all but the first), or undefined if
	 * a residue is missing or damaged.
	 */
	async #multiply(points: readonly number[], span: number, squarer: Squarer, save: StageSave<Digits>) {
		const saved = await save.read();
		let [done = 0] = saved?.position ?? [];
		let [left = squarer.digitsOf(1n), right = left] = saved?.values ?? [];
		const state = () => ({ position: [done], values: [left, right] });

		const times = (product: Digits, residue: Uint8Array, squarings: number): Digits => {
			squarer.load(residue);
			squarer.square(squarings);
			squarer.multiply(product);
			return squarer.save();
		};

		await save.runSteps(state, async () => {
			const residue = done < points.length ? await this.#read(points[done]!) : undefined;
			if (residue === undefined) return false;

			if (done < points.length - 1) left = times(left, residue, 0);
			// The audit's equation needs residues that are exactly `span` squarings apart. If this one is closer to its
			// predecessor, square it to make up the difference.
			if (done > 0) right = times(right, residue, span - (points[done]! - points[done - 1]!));
			done++;
			return true;
		});
		if (done < points.length) return undefined;

		await save.write(state());
		return { left: squarer.bytesOf(left), right: squarer.bytesOf(right) };
	}

	async #square(residue: Uint8Array, squarings: number): Promise<Uint8Array> {
		const start = withChecksum({ iteration: 0, shift: 0, residue });
		const name = `squarings-${squarings}-${hash("sha256", residue).slice(0, 16)}`;
		const store = new SaveStore(this.#residues.folder, name, this.#context.onWarning);
		const request = { exponent: this.#exponent, start: () => Promise.resolve(start), squarings, store };
		const { last } = await squareChecked({ ...request, kind: "verify" }, this.#context);
		assertIntact(last, "a residue for the proof");

		return last.residue;
	}

	#read(iteration: number): Promise<Uint8Array | undefined> {
		return iteration === 0 ? Promise.resolve(smallResidue(3, this.#exponent)) : this.#residues.read(iteration);
	}
}
