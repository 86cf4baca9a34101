from __future__ import annotations

from dataclasses import asdict, dataclass, replace


@dataclass(frozen=True)
class Message:
    msg_type: str
    msg_id: int
    msg_forwarder: int
    msg_originator: int
    ttl: int
    data: int | None


def respond(*fields):
    m = Message(*fields)
    update_last_heard_from(m.msg_forwarder)
    if (m.msg_originator, m.msg_id) in RECEIVED_MESSAGES:
        return
    RECEIVED_MESSAGES.add((m.msg_originator, m.msg_id))
    match m:
        case Message(msg_type="PING"):
            send_message_to(m.msg_forwarder, {"msg_type": "PONG", "ttl": 0, "data": None}, False)
        case Message(msg_type="PRIME", data=p):
            update_last_heard_from(m.msg_originator)
            if p > STATE["biggest_prime"]:
                STATE["biggest_prime"], STATE["biggest_prime_sender"] = p, m.msg_originator
            for peer in STATE["peers"] if m.ttl else []:
                if peer != m.msg_forwarder:
                    send_message_to(peer, asdict(replace(m, ttl=m.ttl - 1)), True)
