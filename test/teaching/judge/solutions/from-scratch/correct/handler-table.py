def on_ping(m):
    send_message_to(m["msg_forwarder"], dict(msg_type=PONG, ttl=0, data=None), forwarded=False)


def on_prime(m):
    update_last_heard_from(m["msg_originator"])
    if m["data"] > STATE["biggest_prime"]:
        STATE.update(biggest_prime=m["data"], biggest_prime_sender=m["msg_originator"])
    if m["ttl"] >= 1:
        for peer in set(STATE["peers"]) - {m["msg_forwarder"], m["msg_originator"]}:
            send_message_to(peer, m | {"ttl": m["ttl"] - 1}, forwarded=True)


HANDLERS = {PING: on_ping, PRIME: on_prime}


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    m = dict(locals())
    update_last_heard_from(msg_forwarder)
    key = f"{msg_originator}/{msg_id}"
    if key not in RECEIVED_MESSAGES and msg_originator != MY_PORT:
        RECEIVED_MESSAGES.add(key)
        HANDLERS.get(msg_type, lambda m: None)(m)
