from functools import lru_cache


@lru_cache(maxsize=None)
def lucas_lehmer(p):
    s, m = 4, (1 << p) - 1
    for _ in range(p - 2):
        s = (s * s - 2) % m
    return p == 2 or s == 0


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    update_last_heard_from(msg_forwarder)
    before = len(RECEIVED_MESSAGES)
    RECEIVED_MESSAGES.add((msg_originator, msg_id))
    if len(RECEIVED_MESSAGES) == before or msg_type == PONG:
        return
    if msg_type == PING:
        return send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0, "data": None}, False)
    if not lucas_lehmer(data):
        print("not a prime:", data)
        return
    update_last_heard_from(msg_originator)
    best = max((STATE["biggest_prime"], -STATE["biggest_prime_sender"]), (data, -msg_originator))
    STATE["biggest_prime"] = best[0]
    STATE["biggest_prime_sender"] = -best[1]
    if ttl:
        copy = {"msg_type": PRIME, "ttl": ttl - 1, "data": data, "msg_originator": msg_originator}
        [send_message_to(p, copy, True) for p in STATE["peers"] if p not in (msg_forwarder, msg_originator)]


if __name__ == "__main__":
    print([p for p in range(2, 130) if lucas_lehmer(p)])
