def is_prime(n):
    return all(n % divisor for divisor in range(2, n))


def is_new(originator, number):
    before = len(RECEIVED_MESSAGES)
    RECEIVED_MESSAGES.add((originator, number))
    return len(RECEIVED_MESSAGES) > before


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    update_last_heard_from(msg_forwarder)
    if not is_new(msg_originator, msg_id):
        return
    if msg_type == PING:
        send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0, "data": None}, False)
    elif msg_type == PRIME:
        update_last_heard_from(msg_originator)
        if data > STATE["biggest_prime"] and is_prime(2**data - 1):
            STATE["biggest_prime"] = data
            STATE["biggest_prime_sender"] = msg_originator
        if ttl > 0:
            for peer in STATE["peers"]:
                send_message_to(peer, dict(msg_type=PRIME, msg_originator=msg_originator, ttl=ttl - 1, data=data), True)
