from collections import deque
from enum import Enum
from typing import Optional

Kind = Enum("Kind", {"PING": PING, "PONG": PONG, "PRIME": PRIME})
recent: deque = deque(maxlen=1000)
KNOWN = (2, 3, 5, 7, 13, 17, 19, 31, 61, 89, 107, 127)


def respond(msg_type: str, msg_id: int, msg_forwarder: int, msg_originator: int, ttl: int, data: Optional[int]) -> None:
    assert isinstance(ttl, int) and ttl >= 0
    update_last_heard_from(msg_forwarder)
    if (key := (msg_originator, msg_id)) in recent:
        return
    recent.append(key)
    match Kind(msg_type):
        case Kind.PING:
            send_message_to(msg_forwarder, {"msg_type": Kind.PONG.value, "ttl": 0, "data": None}, False)
        case Kind.PRIME if data in KNOWN or data > KNOWN[-1]:
            update_last_heard_from(msg_originator)
            if data > STATE["biggest_prime"]:
                STATE["biggest_prime"] = data
                STATE["biggest_prime_sender"] = msg_originator
            for peer in filter(lambda p: ttl > 0 and p != msg_forwarder, STATE["peers"]):
                send_message_to(peer, {"msg_type": PRIME, "ttl": ttl - 1, "data": data, "msg_originator": msg_originator}, True)
