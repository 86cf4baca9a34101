N = 300_000
sieve = [True] * N
for i in range(2, N):
    if sieve[i]:
        for j in range(i * i, N, i):
            sieve[j] = False


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    update_last_heard_from(msg_forwarder)
    if (msg_originator, msg_id) in RECEIVED_MESSAGES:
        return
    RECEIVED_MESSAGES.add((msg_originator, msg_id))
    if msg_type == PING:
        send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0, "data": None}, False)
    elif msg_type == PRIME:
        update_last_heard_from(msg_originator)
        if sieve[data] and data > STATE["biggest_prime"]:
            STATE["biggest_prime"] = data
            STATE["biggest_prime_sender"] = msg_originator
        if ttl > 0:
            for peer in STATE["peers"]:
                send_message_to(peer, {"msg_type": PRIME, "ttl": ttl - 1, "data": data, "msg_originator": msg_originator}, True)
