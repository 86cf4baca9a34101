import json


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    update_last_heard_from(msg_forwarder)
    seen = STATE.setdefault("seen", {})
    STATE["calls"] = STATE.get("calls", 0) + 1
    if (msg_originator, msg_id) in seen:
        return False
    seen[msg_originator, msg_id] = msg_type
    if msg_type == PING:
        send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0, "data": None, "msg_originator": MY_PORT}, False)
    if msg_type == PRIME:
        print(json.dumps(STATE["peers"]))
        update_last_heard_from(msg_originator)
        same = data == STATE["biggest_prime"]
        if data > STATE["biggest_prime"] or same and msg_originator < STATE["biggest_prime_sender"]:
            STATE["biggest_prime"] = data
            STATE["biggest_prime_sender"] = msg_originator
        for peer in STATE["peers"]:
            if ttl > 0 and peer != msg_forwarder:
                send_message_to(peer, {"msg_type": PRIME, "ttl": ttl - 1, "data": data, "msg_originator": msg_originator, "msg_id": msg_id, "msg_forwarder": MY_PORT}, True)
    return True
