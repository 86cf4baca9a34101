import functools


def once(handler):
    seen = []

    @functools.wraps(handler)
    def wrapper(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
        try:
            if [msg_originator, msg_id] not in seen:
                seen.append([msg_originator, msg_id])
                handler(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data)
        finally:
            update_last_heard_from(msg_forwarder)

    return wrapper


@once
def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    reply = {"msg_type": PONG, "ttl": 0, "data": None}
    if msg_type is PING or msg_type == PING:
        send_message_to(msg_forwarder, reply, False)
    elif msg_type == PRIME:
        if data > STATE["biggest_prime"]:
            STATE["biggest_prime_sender"] = msg_originator
        STATE["biggest_prime"] = max(data, STATE["biggest_prime"])
        reply.update(msg_type=PRIME, ttl=ttl - 1, data=data, msg_originator=msg_originator)
        for peer in STATE["peers"].copy():
            if ttl > 0 and peer != msg_forwarder:
                send_message_to(peer, reply.copy(), True)
        update_last_heard_from(msg_originator)
