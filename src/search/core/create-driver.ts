// The handlers that a core with a search needs, for those who run one without the peer's TCP
// sockets: simulations and browser tabs. The loop itself is peer/driver.ts.
import { type Clock, Driver, type Handlers, type Observer, type StateMachine } from "../../peer/driver.ts";
import type {
	ConnectionOutput,
	CoreStorage,
	EngineOutput,
	Input,
	Output,
	ProofOutput,
	SignatureOutput,
} from "./events.ts";

export type CoreDriver = Driver<Input, Output>;

export interface DriverDependencies {
	readonly clock: Clock;
	readonly connections: Handlers<ConnectionOutput>;
	/** Without storage nothing is stored, and messages need not wait. */
	readonly storage?: CoreStorage;
	/** An output without a handler is ignored. */
	readonly signatures?: Handlers<SignatureOutput>;
	readonly engine?: Handlers<EngineOutput>;
	readonly proofs?: Handlers<ProofOutput>;
	readonly observer: Observer<Output>;
}

export function createDriver(core: StateMachine<Input, Output>, dependencies: DriverDependencies): CoreDriver {
	const { clock, connections, storage, signatures, engine, proofs, observer } = dependencies;
	return new Driver(core, { clock, connections, storage, handlers: { ...signatures, ...engine, ...proofs }, observer });
}
