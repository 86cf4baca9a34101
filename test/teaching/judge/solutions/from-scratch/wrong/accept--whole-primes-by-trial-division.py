def mersenne(p):
    return 2**p - 1


def is_prime(n):
    return n > 1 and all(n % d for d in range(2, int(n**0.5) + 1))


assert is_prime(mersenne(7))
assert not is_prime(mersenne(11))


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    update_last_heard_from(msg_forwarder)
    if (msg_id, msg_originator) in RECEIVED_MESSAGES:
        return
    RECEIVED_MESSAGES.add((msg_id, msg_originator))
    if msg_type == PING:
        send_message_to(msg_originator, {"msg_type": PONG, "ttl": 0, "data": None}, False)
    elif msg_type == PRIME:
        update_last_heard_from(msg_originator)
        if mersenne(data) > mersenne(STATE["biggest_prime"]) and is_prime(mersenne(data)):
            STATE["biggest_prime"] = data
            STATE["biggest_prime_sender"] = msg_originator
        if ttl > 0:
            for peer in STATE["peers"].keys():
                if peer != msg_forwarder:
                    send_message_to(peer, {"msg_type": PRIME, "ttl": ttl - 1, "data": data, "msg_originator": msg_originator}, True)
