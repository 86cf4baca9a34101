import time


def live_peers():
    return [peer for peer, heard in STATE["peers"].items() if time.time() - heard < 10]


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    update_last_heard_from(msg_forwarder)
    if (msg_originator, msg_id) in RECEIVED_MESSAGES:
        return
    RECEIVED_MESSAGES.add((msg_originator, msg_id))
    if msg_type == PING:
        send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0, "data": None}, False)
    if msg_type == PRIME:
        if msg_originator != MY_PORT:
            update_last_heard_from(msg_originator)
        if data > STATE["biggest_prime"]:
            STATE["biggest_prime"] = data
            STATE["biggest_prime_sender"] = msg_originator
        ttl -= 1
        if ttl >= 0:
            for peer in live_peers():
                if peer != msg_forwarder:
                    send_message_to(peer, {"msg_type": PRIME, "ttl": ttl, "data": data, "msg_originator": msg_originator}, True)
