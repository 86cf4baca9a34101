import copy
import threading

lock = threading.Lock()
PEERS = STATE["peers"]


def probably_prime(n):
    return n in (3, 7) or all(pow(a, (n - 1) // 2, n) in (1, n - 1) for a in (3, 5, 7))


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    with lock:
        update_last_heard_from(msg_forwarder)
        key = hash((msg_originator, msg_id))
        if key in RECEIVED_MESSAGES:
            return
        RECEIVED_MESSAGES.add(key)
        if msg_type == PING:
            send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": ttl, "data": data}, False)
        elif msg_type == PRIME:
            update_last_heard_from(msg_originator)
            before = copy.deepcopy(STATE)
            if data > before["biggest_prime"] and probably_prime(2**data - 1):
                STATE["biggest_prime"] = data
                STATE["biggest_prime_sender"] = msg_originator
            for peer in PEERS:
                if ttl > 0 and peer != msg_forwarder:
                    send_message_to(peer, {"msg_type": PRIME, "ttl": ttl - 1, "data": data, "msg_originator": msg_originator}, True)
