import random


def outbox(kind, sender, finder, ttl, p):
    if kind == PING:
        yield sender, {"msg_type": PONG, "ttl": 0, "data": None}, False
    if kind == PRIME and ttl > 0:
        peers = list(STATE["peers"].keys() - {sender, finder, MY_PORT})
        random.shuffle(peers)
        for peer in peers:
            yield peer, {"msg_type": kind, "ttl": ttl - 1, "data": p, "msg_originator": finder}, True


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    global RECEIVED_MESSAGES
    alive = {msg_forwarder}
    if (msg_originator, msg_id) not in RECEIVED_MESSAGES and msg_originator != MY_PORT:
        RECEIVED_MESSAGES = RECEIVED_MESSAGES | {(msg_originator, msg_id)}
        for letter in outbox(msg_type, msg_forwarder, msg_originator, ttl, data):
            send_message_to(*letter)
        if msg_type == PRIME:
            alive.add(msg_originator)
            if data > STATE["biggest_prime"]:
                STATE["biggest_prime"] = data
                STATE["biggest_prime_sender"] = msg_originator
    for peer in alive:
        update_last_heard_from(peer)
