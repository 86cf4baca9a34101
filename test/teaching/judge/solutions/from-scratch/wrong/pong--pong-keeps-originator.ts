import { Action, Message, State } from "gimps-node/respond";

enum Kind {
	Ping = "PING",
	Prime = "PRIME",
}

class Plan {
	readonly actions: Action[] = [];
	constructor(private readonly state: State) {}
	hear(peer: number): this {
		this.actions.push({ do: "hear", peer });
		return this;
	}
	send(to: number[], message: Message): void {
		this.actions.push({ do: "send", to, message: Object.assign({}, message, { msg_forwarder: this.state.id }) });
	}
}

export default function respond(state: State, m: Message): Action[] {
	const plan = new Plan(state).hear(m.msg_forwarder);
	if (!state.hasSeen(m)) {
		plan.actions.push({ do: "remember" });
		if (m.msg_type === Kind.Ping) plan.send([m.msg_originator], { ...m, msg_type: "PONG", msg_id: state.msg_id });
		if (m.msg_type === Kind.Prime) {
			plan.hear(m.msg_originator);
			if (m.data! > state.biggest_prime) plan.actions.push({ do: "believe", exponent: m.data!, sender: m.msg_originator });
			if (m.ttl > 0) plan.send(state.peers.filter((p) => ![m.msg_forwarder, m.msg_originator].includes(p)), { ...m, ttl: m.ttl - 1 });
		}
	}
	return plan.actions;
}
